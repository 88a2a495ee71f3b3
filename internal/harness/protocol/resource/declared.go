package resource

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/raftconn"
)

// The behaviours that the code reports by name.
const (
	tagList         = "an HTTP write with a condition on other tags"
	tagInS3         = "a PUT with a tag in If-None-Match in S3"
	tagInGoogle     = "If-Match or If-None-Match on a write to Google Cloud Storage"
	setOption       = "the options of SET on the store"
	severalKeys     = "several Redis keys on the store"
	readWithBody    = "the body of an HTTP read"
	reusedKey       = "an idempotency key on two different requests"
	otherInS3       = "a request to S3 that is no read or write of one object"
	failedEffect    = "an HTTP 5xx after the request has taken effect"
	expiredKey      = "the expiry of an idempotency key"
	conflictInS3    = "409 ConditionalRequestConflict in S3"
	lateRepeat      = "a POST that is sent again with its idempotency key after a day"
	splitObject     = "an HTTP path that is read on one port and written on another"
	kubernetesAPI   = "a write to the Kubernetes API as to a plain HTTP host"
	severalPorts    = "separate HTTP servers on the ports of one host"
	failedWrite     = "an HTTP 5xx for a write that has been stored"
	clientError     = "4xx and other 2xx replies from an external host"
	clientErrorInS3 = "4xx replies other than 404 and 412 to a write in S3"
	bareTag         = "an ETag without quotes in If-Match"
	missingTag      = "a reply to a PUT without an ETag"
	nestedKey       = "a key below another object's key outside Amazon's S3"
	longSegment     = "over 255 bytes between two slashes of a key outside Amazon's S3"
	oddSegment      = "a key with an empty part or a dot between its slashes outside Amazon's S3"
	folderKey       = "content under a key that ends in a slash outside Amazon's S3"
	weakTag         = "the weak ETag of a compressed response"
	coarseTag       = "an ETag that is made of the time and size of a file"
	encodedBody     = "a compressed response that the program has to decode itself"
	refusedRepeat   = "an error for a repeated idempotency key"
	laggingRead     = "a read that lags behind a POST"
	secondDelete    = "404 for a DELETE of what is already deleted"
	idleConnection  = "an HTTP host that closes an idle connection"
	computedTag     = "an MD5 digest that the program sends as an ETag"
	needlessKey     = "a key of SSE-C for an object that was stored without one"
	unsignedInS3    = "a request without a signature for an object in S3"
	storedChecksum  = "the checksum of an object in S3"
	skewedSignature = "403 RequestTimeTooSkewed from AWS"
	expiredURL      = "a presigned URL that has expired"
	presignedMethod = "the method for which a URL was presigned"
	onlyMetadata    = "an update of only the metadata of an object in S3"
	lostMetadata    = "a lost update of the metadata of an object in S3"
	truncatedBody   = "an HTTP response that a broken connection has truncated"
	revalidated     = "Last-Modified as the version of an object"
	aliasInS3       = "one object in S3 under several addresses"
	impossibleTag   = "an empty tag or a quoted star in an HTTP condition"
	invalidTags     = "object tags that S3 does not allow"
	foreignClass    = "a storage class in a store that is not Amazon's"
	revivedInS3     = "a PUT with If-Match that finds its object deleted"
	unsizedInS3     = "a PUT to S3 without a length"
	unlistedInS3    = "AccessDenied or NoSuchBucket for a missing object in S3"
	missingInS3     = "412 for If-Match on a missing object in S3"
	wrongDigest     = "a Content-MD5 or checksum that is not that of the upload to S3"
	longKey         = "a key of over 1024 bytes in S3"
	oddMetadata     = "an empty or repeated value of metadata in S3"
	encodedMetadata = "a value of metadata in S3 that is not ASCII"
	largeMetadata   = "user metadata of over 2 KB in S3"
	growingMetadata = "user metadata in S3 that keeps growing"
	ignoredInPut    = "a condition on a PUT outside Amazon's S3"
	ignoredInDelete = "If-Match on a DELETE outside Amazon's S3"
	severalAccounts = "separate records for the credentials that use one URL"
	keyOfAccounts   = "an idempotency key that is sent with different credentials"
	dataInLock      = "data in the object of a lock"
	otherPath       = "the effect of an HTTP write on another path that the program has read"
	otherLockedPath = "the effect of an HTTP write on another path that the holder has read"
)

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "HTTP and S3", Lists: []*declared.List{
		methods, headers, parameters, s3Queries, s3Headers, behaviours, declared.Names,
	}}
}

var methods = &declared.List{
	Title: "method", Phrase: "the HTTP method %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "GET, HEAD, OPTIONS, PUT, POST, DELETE",
			Reason: "each path is an object, and a POST is also an effect that adds up"},
		{Support: declared.Listed, Names: "PATCH", Reason: "it replaces the whole object"},
	},
}

var headers = &declared.List{
	Title: "header", Phrase: "the HTTP header %s", IgnoresCase: true,
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "If-Match, If-None-Match, Fencing-Token", Reason: "a write checks them as --store says"},
		{Support: declared.Simulated, Names: "*Idempoten*, PayPal-Request-Id, Repeatability-*",
			Reason: "writes with the same key count once"},
		{Support: declared.Simulated, Names: "Connection, Content-Length, Expect, Transfer-Encoding", Reason: "they frame the request"},
		{Support: declared.Harmless, Names: credentialHeaders,
			Reason: "every sender is allowed, and the result names a URL that several share"},
		{Support: declared.Harmless, Names: `Accept*, Cache-Control, Content-*, Date, Digest, Forwarded,
			HTTP2-Settings, Keep-Alive, Origin, Pragma, Proxy-*, Referer, Sec-*, TE, Upgrade=h2c, Via, Amz-Sdk-*, X-Amz-Api-Version,
			X-Amz-Content-Sha256, X-Amz-Date, X-Amz-Security-Token, X-Forwarded-*, X-Requested-With,
			*Signature*, *User-Agent, ` + declared.TracingHeaders,
			Reason: "they identify the sender, trace the call or describe its encoding"},
		{Support: declared.Harmless, Names: "Content-Encoding=identity", Reason: "it changes nothing"},
		{Support: declared.Listed, Names: "Content-Encoding",
			Reason: "a later read gets the same bytes without it here, but a real server may decode them, or return it so that the client does"},
		{Support: declared.Listed, Names: "If-Modified-Since",
			Reason: "the store ignores it, but a real server answers 304 despite a write in the same second; use If-None-Match",
			Faults: evidence.Races, Assumption: "no object changes twice in a second"},
		{Support: declared.Harmless, Names: "If-Range, Range=bytes=0-", Reason: "by themselves they ask for the whole object"},
		{Support: declared.Listed, Names: "Range", Reason: "the store sends the whole object, but a real server only that part, or 416",
			Faults: evidence.Races, Assumption: "the range has all that the program needs"},
		{Support: declared.Harmless, Names: "X-Amz-Target, SOAPAction", Reason: "the result names such an API as a whole"},
		{Support: declared.Untested, Names: "Upgrade, Accept=text/event-stream", Reason: "the store answers once, and opens no stream"},
		{Support: declared.Untested, Names: `If, If-*, *-If-*, Lock-Token, X-Ms-Lease-*, Content-Range, X-HTTP-Method*,
			X-Method-Override, *-Copy-Source, *-Forbid-Overwrite`,
			Reason: "the store ignores it, but on a real server it decides whether a write happens, or what it does"},
	},
	Others: declared.Entry{Support: declared.Listed, Reason: "the store ignores it; only the real API knows what it means"},
}

var parameters = &declared.List{
	Title: "query parameter", Phrase: "the HTTP parameter %s", IgnoresCase: true,
	Entries: []declared.Entry{
		{Support: declared.Untested, Names: `ifGeneration*, ifMetageneration*, if_seq_no, if_primary_term, prevExist, prevIndex,
			prevValue, comp=lease, cas, acquire, op_type, _method, if*Match, *-if-*`,
			Reason: "the store ignores it, but on a real server it decides whether a write happens"},
		{Support: declared.Untested, Names: "stale, consistency", Reason: "a real server may answer with old data, and the store never does"},
	},
	Others: declared.Entry{Support: declared.Listed,
		Reason: "a write ignores it, unless the program also reads with the same value, which then is a part of the object's name"},
}

var s3Queries = &declared.List{
	Title: "query for S3", Phrase: "%s in S3",
	Others: declared.Entry{Support: declared.Refused,
		Reason: "apart from a signature and x-id, a query asks for more than one whole object"},
}

var s3Headers = &declared.List{
	Title: "header for S3", Phrase: "the header %s in S3", IgnoresCase: true,
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "If-Match, If-None-Match, X-Amz-Meta-*",
			Reason: "conditions count whatever --store says, and an object keeps its metadata"},
		{Support: declared.Simulated, Names: `Connection, Content-Length, Expect, Transfer-Encoding, X-Amz-Content-Sha256,
			X-Amz-Decoded-Content-Length, X-Amz-Trailer`,
			Reason: "they frame the request"},
		{Support: declared.Harmless, Names: `X-Amz-Date, X-Amz-Security-Token, X-Amz-User-Agent, X-Amz-Api-Version,
			X-Amz-Expected-Bucket-Owner, X-Amz-Request-Payer, X-Amz-Acl=private, X-Amz-Acl=bucket-owner-full-control`,
			Reason: "every request is allowed"},
		{Support: declared.Listed, Names: "X-Amz-Acl, X-Amz-Grant-*",
			Reason: "the object is stored here, but by default Amazon's buckets have no ACLs, and answer 400",
			Faults: evidence.Races, Assumption: "the bucket allows ACLs"},
		{Support: declared.Harmless, Names: "X-Amz-Checksum-*, X-Amz-Sdk-*, X-Amz-Te",
			Reason: "no message is corrupted, and an object keeps its checksum"},
		{Support: declared.Simulated, Names: customerKey, Reason: "a read needs the key with which its object was stored"},
		{Support: declared.Harmless, Names: `X-Amz-Server-Side-Encryption=AES256, X-Amz-Server-Side-Encryption=aws:kms,
			X-Amz-Server-Side-Encryption=aws:kms:dsse, X-Amz-Server-Side-Encryption-*, X-Amz-Storage-Class=STANDARD,
			X-Amz-Storage-Class=STANDARD_IA, X-Amz-Storage-Class=ONEZONE_IA, X-Amz-Storage-Class=INTELLIGENT_TIERING,
			X-Amz-Storage-Class=GLACIER_IR, X-Amz-Storage-Class=REDUCED_REDUNDANCY, X-Amz-Tagging`,
			Reason: "they say how the object is stored, which a read returns; with KMS its ETag is no digest"},
		{Support: declared.Listed, Names: "X-Amz-Server-Side-Encryption, X-Amz-Storage-Class, X-Amz-Website-*",
			Reason: "the object is stored here with any value, but a real server answers 400 to one that it does not allow",
			Faults: evidence.Races, Assumption: "the store accepts the options of each upload"},
		{Support: declared.Untested, Names: "Fencing-Token, *Idempoten*", Reason: "it counts here, but S3 ignores it; use If-Match"},
		{Support: declared.Untested, Names: "X-Amz-Storage-Class=GLACIER, X-Amz-Storage-Class=DEEP_ARCHIVE",
			Reason: "S3 refuses to read such an object"},
		{Support: declared.Refused, Names: "X-Amz-Copy-Source, Range, If-Modified-Since, If-Unmodified-Since",
			Reason: "only whole objects and their tags are simulated"},
		{Support: declared.Untested, Names: "X-Amz-*, If-*, *-If-*, *-Copy-Source, *-Forbid-Overwrite", Reason: declared.Undeclared},
	},
	Others: declared.Entry{Support: declared.Harmless, Reason: "S3 stores or ignores it"},
}

var errorReplies = []string{"server-error", "error-outage", "together"}

const (
	separatePaths = "each path is a separate object here, so a check of one before a write to another is not tested"
	ownPathOnly   = "an HTTP write changes only its own path"
)

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		{Support: declared.Untested, Names: tagList,
			Reason: "a write compares only one strong tag in If-Match, and a star in If-None-Match"},
		{Support: declared.Untested, Names: tagInGoogle,
			Reason: "Google documents them only for reads, so a real write may be unconditional; it takes x-goog-if-generation-match"},
		{Support: declared.Untested, Names: impossibleTag, Reason: "any object matches it here, and none on a real server"},
		{Support: declared.Untested, Names: wrongDigest + "," + longKey + "," + largeMetadata,
			Reason: "the object is stored here, but a real server answers 400"},
		raftconn.GrowingValue(growingMetadata, "2 KB"),
		{Support: declared.Listed, Names: ignoredInPut,
			Reason: "it counts here and in MinIO, but Garage ignores it and answers 200; check that your store refuses a stale one",
			Faults: evidence.Races, Assumption: "the store checks the conditions of a PUT"},
		{Support: declared.Listed, Names: ignoredInDelete,
			Reason: "it counts here, but MinIO and other compatible stores ignore it, so a late or repeated DELETE removes a rival's object; " +
				"overwrite it by a PUT with If-Match",
			Faults: slices.Concat(evidence.Races, []string{"lost-reply", "call-timeout"}), Assumption: "the store checks If-Match on a DELETE"},
		{Support: declared.Untested, Names: encodedMetadata,
			Reason: "it comes back unchanged here, but Amazon returns it encoded by RFC 2047; encode it yourself"},
		{Support: declared.Listed, Names: oddMetadata, Reason: "it is stored here, but SeaweedFS drops it",
			Faults: evidence.Races, Assumption: "the server keeps all metadata"},
		{Support: declared.Listed, Names: missingInS3, Reason: "it gets 404 here, as Amazon documents, but SeaweedFS answers 412"},
		{Support: declared.Listed, Names: unsizedInS3, Reason: "it is stored here and by SeaweedFS, but Amazon refuses it; send Content-Length",
			Faults: evidence.Races, Assumption: "the store takes a chunked upload"},
		{Support: declared.Listed, Names: unlistedInS3,
			Reason: "the program creates it after NoSuchKey, which Amazon sends only if the bucket exists and the caller has s3:ListBucket"},
		{Support: declared.Listed, Names: revivedInS3,
			Reason: "it is refused here and by Amazon, but some releases of MinIO create the object again; keep it, and mark it as done",
			Faults: evidence.Races, Assumption: "the store refuses If-Match on a missing object"},
		{Support: declared.Untested, Names: invalidTags,
			Reason: "the object is stored here, but S3 takes at most 10 tags, of letters, digits, spaces and _.:/=+-@"},
		{Support: declared.Listed, Names: foreignClass,
			Reason: "the object is stored here, but MinIO refuses all classes except STANDARD and REDUCED_REDUNDANCY",
			Faults: evidence.Races, Assumption: "the store has that storage class"},
		{Support: declared.Refused, Names: tagInS3, Reason: "S3 takes only a star there"},
		{Support: declared.Untested, Names: otherInS3, Reason: "it is served as one, so a listing finds nothing"},
		{Support: declared.Listed, Names: readWithBody, Reason: "the store ignores it, and takes the request to have no effect"},
		{Support: declared.Listed, Names: reusedKey, Reason: "both succeed here, but a real API refuses or skips the second"},
		{Support: declared.Untested, Names: severalKeys, Reason: "they all name one string; any other host name has all of Redis"},
		{Support: declared.Untested, Names: setOption, Reason: "that host ignores them; any other host name has all of Redis"},
		{Support: declared.Listed, Names: "side effects of a GET to *",
			Reason: "the program asks for a path that it never writes, which counts as a read; an effect of it could happen twice",
			Faults: evidence.Overlaps, Assumption: "a GET has no side effects"},
		{Support: declared.Listed, Names: failedEffect,
			Reason: "if this or a later copy sends a failed POST again, its effect can happen twice; send both with one idempotency key",
			Faults: errorReplies, Assumption: "a POST that gets a 5xx has had no effect"},
		{Support: declared.Listed, Names: expiredKey, Reason: "it counts for ever here, but a real API may forget it after 24 h",
			Faults: evidence.Races, Assumption: "the API still knows a key after a day"},
		{Support: declared.Listed, Names: conflictInS3, Reason: "a write that loses a race always gets 412 here",
			Faults: evidence.Races, Assumption: "the program treats a 409 from S3 as a refusal"},
		{Support: declared.Untested, Names: lateRepeat, Unprovoked: true,
			Reason: "it counts once here, but a real API may have forgotten the key, and repeat the effect"},
		{Support: declared.Untested, Names: splitObject, Reason: "it is one object here, but may be on separate servers or a replica that lags"},
		{Support: declared.Untested, Names: kubernetesAPI, Reason: "the store checks no resourceVersion; --kubernetes serves Leases"},
		{Support: declared.Listed, Names: severalPorts, Reason: "a path is one object here, whatever the port",
			Faults: evidence.Races, Assumption: "the ports lead to one store"},
		{Support: declared.Listed, Names: failedWrite,
			Reason: "the program writes on, and on a real host may then be refused by its own write, apply it twice, or undo what it needs",
			Faults: errorReplies, Assumption: "a write that gets a 5xx has had no effect"},
		{Support: declared.Listed, Names: clientError,
			Reason: "a PUT or POST succeeds with 200 here, not 201, 202 or 204, no redirect turns it into a GET, " +
				"and the injected errors are 500 and 503, not 429",
			Faults: errorReplies, Assumption: "a 4xx is handled like a 5xx"},
		{Support: declared.Listed, Names: clientErrorInS3,
			Reason: "the injected errors are 500 and 503, but a real one may also be RequestTimeout, ExpiredToken or AccessDenied",
			Faults: errorReplies, Assumption: "a 4xx is handled like a 5xx"},
		{Support: declared.Listed, Names: refusedRepeat,
			Reason: "the repeat succeeds here, but a real API may ignore the key, answer 409 while the first is in progress, or replay a 500",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a repeated idempotency key succeeds"},
		{Support: declared.Listed, Names: laggingRead, Reason: "it finds the POST at once here, but a real listing or search may not",
			Faults: []string{"contention"}, Assumption: "a GET shows every earlier POST"},
		{Support: declared.Listed, Names: secondDelete, Reason: "it succeeds here, as in S3, but most other APIs refuse it",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a 404 for a DELETE counts as success"},
		{Support: declared.Listed, Names: idleConnection,
			Reason: "the program uses one again after 5 s or more, which fails there unless its client reconnects",
			Faults: evidence.Races, Assumption: "the HTTP client reconnects"},
		{Support: declared.Listed, Names: bareTag,
			Reason: "it counts here, but a real server may refuse the write, or make it unconditional as Django does; keep the quotes",
			Faults: evidence.Races, Assumption: "the server checks an ETag without quotes"},
		{Support: declared.Listed, Names: missingTag,
			Reason: "the program sends that tag in If-Match, but Apache and others give none; fail or read again if it is missing",
			Faults: slices.Concat(evidence.Races, evidence.Overlaps), Assumption: "the reply to a PUT has an ETag"},
		{Support: declared.Listed, Names: folderKey, Reason: "it is stored here, but SeaweedFS makes a folder, and returns no content",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "the store keeps the content of a folder's key"},
		{Support: declared.Listed, Names: longSegment, Reason: "it is stored here, but SeaweedFS refuses such a name; use a hash of it",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "the store accepts long names"},
		{Support: declared.Listed, Names: oddSegment, Reason: "it is stored here, but MinIO refuses a name such as a//b or a/../b",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "the store takes any key as it is"},
		{Support: declared.Listed, Names: nestedKey,
			Reason: "both are stored here, but SeaweedFS turns a/7 into a folder for a/7/.lock, and then refuses to write it; use a/7.lock",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "the store lets an object have keys below it"},
		{Support: declared.Listed, Names: weakTag,
			Reason: "tags are strong here, but a server that compresses may send one that never passes If-Match; " +
				"read with Accept-Encoding: identity",
			Faults: evidence.Races, Assumption: "the server's ETags are strong"},
		{Support: declared.Listed, Names: coarseTag,
			Reason: "the program writes after a read with If-None-Match, to which nginx can answer 304 despite a write in the same second",
			Faults: evidence.Races, Assumption: "every change gives a new ETag"},
		{Support: declared.Listed, Names: encodedBody,
			Reason: "it sends Accept-Encoding through a client that may not decompress, and the store never compresses",
			Faults: evidence.Races, Assumption: "the program decompresses responses"},
		{Support: declared.Listed, Names: computedTag,
			Reason: "it passes If-Match here, but only S3 without KMS or SSE-C promises such tags; take the tag from a response",
			Faults: evidence.Races, Assumption: "the server's ETags are MD5 digests"},
		{Support: declared.Listed, Names: unsignedInS3, Reason: "it is served here, but S3 answers 403 unless an ACL or a policy allows it",
			Faults: evidence.Races, Assumption: "the object is public"},
		{Support: declared.Untested, Names: needlessKey, Reason: "it is ignored here, as by SeaweedFS, but Amazon may refuse the read"},
		{Support: declared.Listed, Names: storedChecksum, Reason: "a HEAD gets it here, as Amazon documents, but none from SeaweedFS",
			Faults: evidence.Races, Assumption: "the server returns checksums"},
		{Support: declared.Listed, Names: severalAccounts,
			Reason: "a URL is one object here, but a real API may have one for each account, or refuse all but its owner",
			Faults: evidence.Races, Assumption: "all credentials get the same record at a URL"},
		{Support: declared.Listed, Names: keyOfAccounts, Reason: "it counts once here, but on a real API once for each account",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "the credentials belong to one account"},
		{Support: declared.Listed, Names: skewedSignature, Reason: "a real server refuses a client whose clock is off by over 15 min",
			Faults: []string{"client-clock"}, Assumption: "the AWS client corrects its clock skew"},
		{Support: declared.Listed, Names: onlyMetadata,
			Reason: "the ETag stays the same, so If-Match does not guard it, and a lost update goes unnoticed; change the body too",
			Faults: evidence.Races, Assumption: "an update of metadata may be lost"},
		{Support: declared.Listed, Names: lostMetadata, Reason: "a write has replaced a rival's unseen, and only bodies are compared",
			Faults: evidence.Races, Assumption: "an update of metadata may be lost"},
		{Support: declared.Listed, Names: truncatedBody,
			Reason:     "it arrives whole or not at all here, and the program rewrites a long object that it has read",
			Faults:     []string{"reset", "lost-reply", "partition", "call-timeout", "together"},
			Assumption: "the program rejects a truncated body"},
		{Support: declared.Listed, Names: revalidated,
			Reason: "the program may check its copy by that date, which hides a write in the same second; write with If-Match",
			Faults: evidence.Races, Assumption: "no Last-Modified serves as a version"},
		{Support: declared.Listed, Names: aliasInS3, Reason: "each address has its own objects here; use one endpoint and addressing style",
			Faults: evidence.Races, Assumption: "the addresses name different buckets"},
		{Support: declared.Listed, Names: dataInLock, Reason: "its holder rewrites it, and the body of a lock is not compared",
			Faults: evidence.Races, Assumption: "the lock's object holds no data"},
		{Support: declared.Listed, Names: otherPath, Reason: separatePaths, Faults: evidence.Races, Assumption: ownPathOnly},
		{Support: declared.Listed, Names: otherLockedPath, Reason: separatePaths, Faults: evidence.Overlaps, Assumption: ownPathOnly},
		{Support: declared.Listed, Names: presignedMethod,
			Reason: "no signature is checked here, but S3 answers 403 to any other, even to a HEAD with the URL of a GET",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "each URL is signed for its method and headers"},
		{Support: declared.Untested, Names: expiredURL, Unprovoked: true, Reason: "it is served here, but S3 answers 403"},
	},
}
