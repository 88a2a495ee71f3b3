package resource

import (
	"cmp"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
)

// This file finds the requests that a real host answers otherwise because of an earlier one, or of the time that has passed.

// objectLog is what the copies have sent about one object. Each call may be nil.
type objectLog struct {
	// written is the last write that has taken effect, and rejected the last that has got an injected error.
	written, rejected *call
	// stored is the last write to S3 that has taken effect, which may be a set-up's.
	stored *call
	// copies holds what each client knows of it, from its first GET on.
	copies map[string]ownCopy
	// compressible means that the last read has accepted a compressed response.
	compressible bool
	// trustsTag is the set of the clients whose last read had If-None-Match.
	trustsTag map[string]bool
	// missed is the set of the clients whose last signed read has not found it.
	missed map[string]bool
	// ownTag holds the ETag in the reply to each client's last write, unless it has read since.
	ownTag map[string]string
	// tag is the ETag of the last write.
	tag string
	// repeats counts the writes that have kept the present value, under [protocol.FreshTags].
	repeats int
	// value is nil while the object does not exist, and claim while nobody has it.
	value *string
	claim *evidence.Claim
	// wasChecked means that its last write was a copy's, with a condition that the store has enforced.
	wasChecked bool
	// hidesDigest is the result of [conn.hidesDigest] for that write.
	hidesDigest bool
	accounts    []account
}

func (c *conn) logOf(x *call) *objectLog {
	if c.state.objects[x.write.Object] == nil {
		c.state.objects[x.write.Object] = &objectLog{
			copies: map[string]ownCopy{}, trustsTag: map[string]bool{}, missed: map[string]bool{}, ownTag: map[string]string{},
		}
	}
	return c.state.objects[x.write.Object]
}

// checkSequence is for a call that has been sent, so that its client and hold are known.
func (c *conn) checkSequence(x *call, rejected bool) {
	if x.http == nil || c.client.Role() != protocol.Subject {
		return
	}
	use, log := declared.Use{Client: c.client, Request: x.request}, c.logOf(x)
	c.checkIdleTime(use)
	c.checkSignature(x, use)
	c.checkKeyInUse(x, use)
	c.checkTag(x, use)
	log.checkRevalidation(x, use)
	isRead := x.http.Method == http.MethodGet || x.http.Method == http.MethodHead
	behaviours.CheckIf(rejected && x.write.Strict && !isRead, use, clientErrorInS3) // A read gets a 403 of its own.
	if c.host != c.server.Name() && !x.write.Strict {
		behaviours.CheckIf(rejected, use, clientError)
		log.checkCachedCopy(x, use)
		c.checkAccount(x, use)
		behaviours.CheckIf(decodesByItself(x.http.Header), use, encodedBody)
	}
	isStored := log.stored != nil && log.value != nil && !c.state.plain[x.write.Object]
	behaviours.CheckIf(isStored && !x.write.Strict, use, unsignedInS3)
	if last := log.written; last != nil {
		isPosted := last.http.Method == http.MethodPost && c.host != c.server.Name()
		behaviours.CheckIf(x.readOnly && isPosted, use, laggingRead)
		behaviours.CheckIf(x.write.Delete && last.write.Delete && !x.write.Strict && x.write.IfMatch == "", use, secondDelete)
	}
	if x.readOnly {
		return
	}
	behaviours.CheckIf(!x.write.Delete && log.missed[x.request.Client], use, unlistedInS3)
	behaviours.CheckIf(!x.write.Delete && c.state.versions[reader{x.request.Client, x.write.Object}].mayBeTruncated, use, truncatedBody)
	posts := x.http.Method == http.MethodPost && x.condition() == ""
	if failed := log.rejected; failed != nil && (x.idempotencyKey == "" || x.idempotencyKey != failed.idempotencyKey) {
		isRetry := failed.request.Client == x.request.Client
		behaviours.CheckIf(posts && (isRetry || failed.write.Value == x.write.Value), use, failedEffect)
	}
	if failed := c.state.lastRejected[x.request.Client]; failed != nil && failed.write.Object != x.write.Object {
		behaviours.CheckIf(failed.request.Hold == x.request.Hold, use, failedWrite) // It may clean up after what it takes for a failure.
	} else if failed != nil {
		dependsOnState := x.condition() != "" || c.hasRead(x.request.Client, x.write.Object, failed.request)
		hasSameKey := x.idempotencyKey != "" && x.idempotencyKey == failed.idempotencyKey
		behaviours.CheckIf(!posts && !hasSameKey && dependsOnState, use, failedWrite)
	}
	log.rejected = nil
	if rejected {
		log.rejected, c.state.lastRejected[x.request.Client] = x, x
		behaviours.CheckIf(posts && x.idempotencyKey == "" && c.followsMark(x.request), use, failedEffect)
		if !posts {
			behaviours.CheckOnUndo(c.server.World(), use, failedWrite)
		}
	}
}

// checkTag reports an If-Match that the store and S3 honour, and another host need not.
func (c *conn) checkTag(x *call, use declared.Use) {
	switch log, header := c.logOf(x), x.http.Header; {
	case x.write.Strict || c.host == c.server.Name():
	case x.readOnly:
		log.compressible = acceptsCompression(header)
		delete(log.ownTag, x.request.Client)
	case x.write.IfMatch != "" && x.write.IfMatch != anyVersion && !x.hasOtherTags():
		behaviours.CheckIf(!strings.HasSuffix(header.Get("If-Match"), `"`), use, bareTag)
		behaviours.CheckIf(log.compressible, use, weakTag)
		behaviours.CheckIf(log.ownTag[x.request.Client] == strings.Trim(header.Get("If-Match"), `"`), use, missingTag)
	}
}

func acceptsCompression(header http.Header) bool {
	return cmp.Or(header.Get("Accept-Encoding"), "identity") != "identity"
}

// plainClient matches the User-Agent of the standard libraries that return a body as it arrives. Node's http and Python's
// http.client send none. Most other clients ask for compression unbidden, and undo it.
var plainClient = regexp.MustCompile(`^($|Python-urllib/|Java/|Java-http-client/)`)

func decodesByItself(header http.Header) bool {
	return acceptsCompression(header) && plainClient.MatchString(header.Get("User-Agent"))
}

// checkCachedCopy reports a write by a client that keeps its copy of an object for as long as the ETag stays the same.
func (l *objectLog) checkCachedCopy(x *call, use declared.Use) {
	if x.readOnly {
		l.trustsTag[x.request.Client] = x.http.Header.Get("If-None-Match") != ""
		return
	}
	behaviours.CheckIf(l.trustsTag[x.request.Client], use, coarseTag)
}

// ownCopy is the value of an object that a client has read.
type ownCopy struct {
	// isUnlocked means that it has done so without a lock, and has not written since.
	isUnlocked bool
	// isChecked means that its last read may only have checked that value: it was a HEAD, or has come with a lock.
	isChecked bool
}

// checkRevalidation reports an unconditional write by a client that has checked its copy of an object.
// No request shows whether it has compared the date or the ETag.
func (l *objectLog) checkRevalidation(x *call, use declared.Use) {
	client, holds := x.request.Client, x.request.Hold != nil
	switch known, hasCopy := l.copies[client]; {
	case x.http.Method == http.MethodGet:
		l.copies[client] = ownCopy{isUnlocked: !holds, isChecked: holds && known.isUnlocked}
	case x.http.Method == http.MethodHead && hasCopy:
		l.copies[client] = ownCopy{isChecked: true}
	case x.http.Method == http.MethodPut && hasCopy:
		behaviours.CheckIf(known.isChecked && x.condition() == "", use, revalidated)
		l.copies[client] = ownCopy{isChecked: known.isChecked}
	}
}

// segmentSize is what TCP carries in one Ethernet frame.
const segmentSize = 1460

// mayBeTruncated reports whether a part of a body could arrive, and pass for the whole. A part of a JSON document does not parse.
func mayBeTruncated(body string) bool { return len(body) > segmentSize && !json.Valid([]byte(body)) }

// followsMark reports whether the sender of a request has written data elsewhere, which it may undo if the request fails.
// No copy need come after that in the run, but one would in production.
func (c *conn) followsMark(r *evidence.Request) bool {
	isData := func(key string) bool { return c.client.Protects(key) && !c.client.IsLock(key) }
	return slices.ContainsFunc(c.client.Log().Requests, func(q *evidence.Request) bool {
		return q.Client == r.Client && q.Service != r.Service && q.Hold == r.Hold &&
			q.HasOn(isData, evidence.Write) && !q.HasOn(c.client.IsLock, evidence.Grant)
	})
}

// hasRead reports whether a client has read an object since a request, or at all if that is nil.
func (c *conn) hasRead(client, object string, since *evidence.Request) bool {
	for _, r := range slices.Backward(c.client.Log().Requests) {
		if r == since {
			break
		}
		if r.Client == client && r.HasOn(func(key string) bool { return key == keyOf(object) }, evidence.Read) {
			return true
		}
	}
	return false
}

// checkKeyInUse reports the repeats of an idempotency key to which a real API need not answer with success.
func (c *conn) checkKeyInUse(x *call, use declared.Use) {
	if x.idempotencyKey == "" || x.readOnly {
		return
	}
	key, r := c.host+" "+x.idempotencyKey, x.request
	if first := c.state.lastKeyed[key]; first != nil {
		mayOverlap := first.Client != r.Client && (first.Hold == nil || r.Hold == nil)
		behaviours.CheckIf(mayOverlap || !first.Received.Happened() || first.Reply == internalError, use, refusedRepeat)
	}
	c.state.lastKeyed[key] = r
}

const (
	// keepAlive is how long Apache and Node.js keep an idle connection.
	keepAlive = 5 * time.Second
	// idles is the option of a program that waits so long without any fault.
	idles = "idle-connections"
	// leastJump tells a clock that has jumped. The injected jumps stand for longer ones too.
	leastJump = time.Second
)

func (c *conn) checkIdleTime(use declared.Use) {
	isIdle := c.previous != nil && c.previous.Received.Happened() && use.Request.Sent.At-c.previous.Received.At >= keepAlive
	behaviours.CheckIf(isIdle && protocol.Refines(c.client, idles), use, idleConnection)
	c.previous = use.Request
}

func (c *conn) checkSignature(x *call, use declared.Use) {
	query, now := x.http.URL.Query(), c.server.Now(clock.Wall)
	signed, err := time.Parse("20060102T150405Z", cmp.Or(x.http.Header.Get("X-Amz-Date"), query.Get("X-Amz-Date")))
	lifetime := query.Get("X-Amz-Expires")
	if query.Has("AWSAccessKeyId") { // Version 2 gives the expiry as Unix time.
		signed, lifetime = time.Unix(0, 0), query.Get("Expires")
	} else if err != nil && !strings.HasPrefix(x.http.Header.Get("Authorization"), "AWS ") { // It is not signed.
		return
	}
	behaviours.CheckIf((c.client.Process().Machine().Read(clock.Wall)-now).Abs() > leastJump, use, skewedSignature)
	seconds, err := strconv.Atoi(lifetime)
	age := time.Unix(0, int64(protocol.Epoch+now)).Sub(signed)
	behaviours.CheckIf(err == nil && age.Seconds() > float64(seconds), use, expiredURL)
	behaviours.CheckIf(query.Has("X-Amz-Signature") || query.Has("Signature"), use, presignedMethod)
}
