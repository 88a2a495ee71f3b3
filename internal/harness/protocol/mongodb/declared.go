package mongodb

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/mongodb/dialect"
)

// The behaviours that the code reports by name.
const (
	severalAddresses = "separate MongoDB servers behind the program's addresses"
	lateDeletion     = "late deletion by a TTL index"
	manyInOneStep    = "races within updateMany and deleteMany"
	batchInOneStep   = "races within insertMany and bulkWrite"
	partialWrite     = "a write to several MongoDB documents that stops halfway"
	unawaitedWrite   = "a holder's write with w: 0 that lands after the release"
	laggingRead      = "a majority or snapshot read after a write with w: 0 or 1"
	upsertCollision  = "a duplicate key error between two upserts"
	rotatedDocument  = "two MongoDB updates that pick the same document by a sort or an index"
	passedDocument   = "a MongoDB write that misses a document which a rival moves within an index"
	resumedScan      = "a MongoDB write that waits for a transaction and then finds another document"
	idleUpdate       = "a MongoDB transaction with an update that may change nothing"
	fieldOrder       = "another order of the fields in a document that is matched as a whole"
	lateAbort        = "a transaction that commits after 60 s"
	groupOrder       = "the order of the results of $group"
	graphOrder       = "the order of the documents that $graphLookup finds"
	droppedDocuments = "the documents of a dropped collection"
	estimatedCount   = "estimatedDocumentCount after a crash"
	revivedDocument  = "a document that expires just before an upsert"
	keptWrite        = "a write that exceeds maxTimeMS or timeoutMS and is kept"
	olderRead        = "a majority read after a local read"
	objectIDOrder    = "the order of ObjectIds from several processes"
	unstablePages    = "further pages of a MongoDB query without a unique sort"
	movedDocument    = "a document that a cursor returns again after its update"
	addedDocument    = "a cursor that returns the documents which its own loop inserts"
	createdByBoth    = "transactions on a collection that already exists"
	shrinkingPages   = "further pages of a MongoDB result that shrinks as it is processed"
	tiedPages        = "ties at the end of a page that MongoDB continues with $gt or $lt"
	unreadDocuments  = "documents beyond the limit of a query or cursor whose filter is then used for a write"
	openPrefix       = "other MongoDB values that begin like one that is matched by prefix"
	growingDocument  = "a MongoDB document that grows to its size limit"
)

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "MongoDB", Lists: []*declared.List{
		commands, fields, readPreferences, readConcerns, operators, refusals, Product.Races.List, behaviours,
	}}
}

var commands = &declared.List{
	Title: "command", Phrase: "the command %s in MongoDB", IgnoresCase: true,
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `find, getMore, killCursors, count, distinct, aggregate, insert, update, delete,
			findAndModify, create, createIndexes, collMod, drop, dropIndexes, dropDatabase, listCollections, listIndexes,
			listDatabases`,
			Reason: "the real server executes them"},
		{Support: declared.Simulated, Names: "commitTransaction, abortTransaction, endSessions",
			Reason: "transactions wait and expire in virtual time"},
		{Support: declared.Harmless, Names: `hello, isMaster, ping, buildInfo, connectionStatus, saslStart, saslContinue,
			authenticate, logout`,
			Reason: "they describe the one member, and let every user in"},
		{Support: declared.Listed, Names: "serverStatus", Reason: "its reply has the host and the server's virtual time, and no statistics"},
		{Support: declared.Listed, Names: "setParameter", Reason: "it is refused, as it is for a user who may only read and write",
			Faults: evidence.Races, Assumption: "the program may not set the server's parameters"},
	},
	Others: declared.Entry{Support: declared.Fatal, Reason: "only a set-up may also create users"},
}

var fields = &declared.List{
	Title: "field", Phrase: "the MongoDB option %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `$db, documents, ordered, filter, query, projection, fields, sort, skip, limit, hint,
			min, max, collation, let, key, pipeline, update, remove, new, upsert, arrayFilters, bypassDocumentValidation, cursor,
			cursors, collection, batchSize, singleBatch, returnKey, nameOnly, updates.q, updates.u, updates.c, updates.upsert,
			updates.multi, updates.collation, updates.arrayFilters, updates.hint, updates.sort, deletes.q, deletes.limit,
			deletes.collation, deletes.hint`,
			Reason: "the real server applies them"},
		{Support: declared.Simulated, Names: `validator, validationLevel, validationAction, index, indexes.key, indexes.name,
			indexes.unique, indexes.sparse, indexes.partialFilterExpression, indexes.collation, indexes.hidden, indexes.weights,
			indexes.*language*, indexes.*Version, indexes.bits, indexes.min, indexes.max, indexes.wildcardProjection, indexes.v`,
			Reason: "the real server applies them, and every run begins with the same definitions"},
		{Support: declared.Simulated, Names: "lsid, txnNumber, autocommit, startTransaction, maxTimeMS, indexes.expireAfterSeconds",
			Reason: "sessions, limits and expiry follow virtual time, and a fault lets each query or write exceed its maxTimeMS"},
		{Support: declared.Simulated, Names: "$readPreference, readConcern.level",
			Reason: "see the next tables; a transaction has its snapshot on the primary"},
		{Support: declared.Harmless, Names: `$clusterTime, readConcern.afterClusterTime, recoveryToken, writeConcern.w=majority,
			writeConcern.j, writeConcern.fsync, writeConcern.wtimeout=0, commitQuorum`,
			Reason: "the one member is a majority, and every result lists failover as not tested"},
		{Support: declared.Harmless, Names: `comment, apiVersion, apiStrict=false, apiDeprecationErrors=false, allowDiskUse,
			allowPartialResults=false, noCursorTimeout, oplogReplay, authorizedCollections, storageEngine, indexOptionDefaults,
			changeStreamPreAndPostImages, indexes.background, indexes.ns, indexes.dropDups, indexes.storageEngine`,
			Reason: "they annotate or tune, and change no document"},
		{Support: declared.Harmless, Names: "tailable, awaitData, capped, size, showRecordId",
			Reason: "drivers send them switched off; tailable cursors and capped collections are inconclusive"},
		{Support: declared.Listed, Names: "writeConcern.w=0, writeConcern.w=1, writeConcern.j=false, writeConcern.j=0",
			Reason: "a real server can lose such a write in a crash, and a restart here keeps it",
			Faults: evidence.Crashes},
		{Support: declared.Listed, Names: "writeConcern.w",
			Reason: "a real replica set may be unable to satisfy this count or tag, or may acknowledge before the write is durable",
			Faults: evidence.Crashes, Assumption: "the write concern waits for the journal of a majority"},
		{Support: declared.Listed, Names: "writeConcern.wtimeout*",
			Reason: "it never expires here; a real server then returns an error, and keeps the write"},
		{Support: declared.Listed, Names: "allowPartialResults",
			Reason: "every query is complete here; a sharded cluster leaves out the documents of a shard that is down, without an error",
			Faults: slices.Concat(evidence.Crashes, []string{"partition", "hang"}), Assumption: "no query misses a shard"},
		{Support: declared.Listed, Names: "apiStrict, apiDeprecationErrors",
			Reason: "it is not enforced, so commands outside the Stable API succeed here"},
	},
}

var readPreferences = &declared.List{
	Title: "read preference", Phrase: "the MongoDB read preference %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "primary", Reason: "the one member is the primary"},
		{Support: declared.Listed, Names: "primaryPreferred",
			Reason: "after an error a real driver retries the read on a secondary, which can lack the latest writes; use primary",
			Faults: evidence.Interruptions, Assumption: "no read falls back to a secondary"},
	},
	Others: declared.Entry{Support: declared.Untested,
		Reason: "a real secondary can answer without the latest writes, even without any fault, and no lock prevents that"},
}

var readConcerns = &declared.List{
	Title: "read concern", Phrase: "the MongoDB read concern %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: "local, majority, linearizable",
			Reason: "they agree once a majority has every write"},
		{Support: declared.Listed, Names: "available",
			Reason: "it is like local here, but after a chunk has moved, a sharded cluster also returns its orphaned documents; use local",
			Faults: evidence.Races, Assumption: "the collection is not sharded"},
	},
	Others: declared.Entry{Support: declared.Untested, Reason: "every read outside a transaction sees the latest data"},
}

var operators = &declared.List{
	Title: "operator", Phrase: "the MongoDB operator %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `$eq, $ne, $gt, $gte, $lt, $lte, $in, $nin, $and, $or, $nor, $not, $exists, $type,
			$expr, $jsonSchema, $mod, $regex*, $options, $all, $elemMatch, $size, $bit*, $text, $search, $language, $caseSensitive,
			$diacriticSensitive, $geo*, $near*, $box, $center*, $polygon, $comment, $meta, $natural, $slice, $ref, $id, $db`,
			Reason: "the real server matches documents by them"},
		{Support: declared.Simulated, Names: `$set*, $unset*, $inc, $mul, $min*, $max*, $rename, $currentDate, $push, $pop, $pull,
			$pullAll, $addToSet`,
			Reason: "the real server changes documents by them, with the virtual clock"},
		{Support: declared.Simulated, Names: `$match, $project, $addFields, $group, $sort*, $skip, $limit, $count, $unwind, $lookup,
			$graphLookup, $unionWith, $facet, $bucket*, $replace*, $redact, $densify, $fill, $documents`,
			Reason: "these stages depend only on the documents"},
		{Support: declared.Simulated, Names: `$abs, $acos*, $add, $allElementsTrue, $anyElementTrue, $array*, $asin*, $atan*, $avg,
			$binarySize, $bottom*, $bsonSize, $ceil, $cmp, $concat*, $cond, $convert, $cos*, $covariance*, $date*, $dayOf*,
			$degreesToRadians, $denseRank, $derivative, $divide, $documentNumber, $exp, $expMovingAvg, $filter, $first*, $floor,
			$getField, $hour, $ifNull, $indexOf*, $integral, $is*, $last*, $let, $linearFill, $literal, $ln, $locf, $log*, $ltrim,
			$map, $median, $mergeObjects, $millisecond, $month, $multiply, $objectToArray, $percentile, $pow, $radiansToDegrees,
			$range, $rank, $reduce, $reverseArray, $round, $rtrim, $second, $shift, $sin*, $split, $sqrt, $stdDev*, $str*, $substr*,
			$subtract, $sum, $switch, $tan*, $to*, $trim, $trunc, $tsIncrement, $tsSecond, $week, $year, $zip`,
			Reason: "these expressions depend only on their operands"},
		{Support: declared.Untested, Names: "$currentDate as an expression", Reason: "it reads the real clock; use $$NOW"},
	},
}

var refusals = &declared.List{
	Title: "feature", Phrase: "%s in MongoDB",
	Entries: []declared.Entry{
		{Support: declared.Fatal, Names: strings.Join(dialect.Unrepeatable, ","),
			Reason: "they depend on chance or the server's history, or write where nothing looks"},
		{Support: declared.Fatal, Names: `$$CLUSTER_TIME, $$NOW in a validator, a BSON timestamp that the server sets,
			the random order of $addToSet in *`,
			Reason: "they would differ between runs"},
		{Support: declared.Fatal, Names: `a tailable cursor, a collection with *, * in a transaction, the database *,
			authentication by *`,
			Reason: "views, special collections, definitions in a transaction, the server's own databases and logins without a " +
				"password are not simulated"},
	},
	Others: declared.Entry{Support: declared.Fatal},
}

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		{Support: declared.Listed, Names: lateDeletion,
			Reason: "documents are deleted as soon as they expire; a real server may keep them for 60 s more, or longer under load"},
		{Support: declared.Listed, Names: manyInOneStep + "," + batchInOneStep,
			Reason: "each runs as one step unless it waits; on a real server others can come between two documents"},
		{Support: declared.Listed, Names: partialWrite,
			Reason: "it is all or nothing here; outside a transaction, a real crash or error keeps the documents that were written before",
			Faults: slices.Concat(evidence.Crashes, []string{"server-error", "error-outage"}), Assumption: evidence.HalfDone},
		{Support: declared.Listed, Names: upsertCollision,
			Reason: "they take turns here; a real one can fail with error 11000, unless it is for one document, and its filter is " +
				"exactly the key of the only unique index, with its collation",
			Faults: []string{"contention"}, Assumption: "the program handles duplicate key errors"},
		{Support: declared.Listed, Names: resumedScan,
			Reason: "it restarts its scan here, but a real one resumes at the document that it waited for; write in a transaction",
			Faults: evidence.Races, Assumption: "a write may miss a document that a rival makes match"},
		{Support: declared.Listed, Names: passedDocument,
			Reason: "a real one pauses during a long scan, and then matches nothing; name the _id, or write in a transaction",
			Faults: evidence.Races, Assumption: "a write may miss a document that moves in an index"},
		{Support: declared.Untested, Names: rotatedDocument,
			Reason: "they take turns here; a real server checks only the filter again, so both can change the first; " +
				"use a transaction, or put the old value into the filter"},
		{Support: declared.Listed, Names: fieldOrder,
			Reason: "it then is another value or _id, and the order of a Go map such as bson.M is random; use bson.D, or dotted paths",
			Faults: evidence.Races, Assumption: "the fields of a document keep their order"},
		{Support: declared.Listed, Names: idleUpdate,
			Reason: "it then takes no lock, as with a constant, a host name or a time in whole seconds; use $inc, or set a new ObjectId",
			Faults: evidence.Races, Assumption: "no transaction relies on that update as its lock"},
		{Support: declared.Listed, Names: lateAbort, Reason: "it is aborted on time here; a real server may take 30 s longer",
			Faults: evidence.Races, Assumption: "nothing relies on a transaction ending within 90 s"},
		{Support: declared.Listed, Names: groupOrder,
			Reason: "their keys decide it here, also among ties, but not on a real server; add a $sort that ends with _id"},
		{Support: declared.Listed, Names: graphOrder,
			Reason: "they are sorted by _id here, and in no order on a real server; sort them by a depthField"},
		{Support: declared.Listed, Names: droppedDocuments, Reason: "a drop is not judged as a write; to test it, use deleteMany",
			Faults: evidence.Races, Assumption: "no other copy uses a collection that is dropped"},
		{Support: declared.Listed, Names: unawaitedWrite,
			Reason: "it takes no time here, but a real one can be overtaken by requests on other connections; write with w: majority",
			Faults: evidence.Races, Assumption: "the next holder need not see an unacknowledged write"},
		{Support: declared.Untested, Names: laggingRead,
			Reason: "a real primary can answer without that write, even without any fault; write with w: majority"},
		{Support: declared.Listed, Names: olderRead, Reason: "a real one can miss a rival's write that the local read has shown",
			Faults: evidence.Races, Assumption: "a majority read may be older than the read before it"},
		{Support: declared.Listed, Names: estimatedCount, Reason: "it stays exact here, but not on a real server; use countDocuments",
			Faults: evidence.Crashes, Assumption: "an estimated count may be wrong"},
		{Support: declared.Listed, Names: revivedDocument,
			Reason: "the upsert then creates it without the field of the TTL index, so it never expires; add $setOnInsert"},
		{Support: declared.Listed, Names: keptWrite, Reason: "a real one can time out while it waits for the secondaries",
			Faults: []string{"server-error", "error-outage", "hang", "together"}, Assumption: "a write that times out is not taken for undone"},
		{Support: declared.Listed, Names: objectIDOrder,
			Reason: "within a second they are sorted by a random number of each process, even under a lock; sort by a counter",
			Faults: []string{"contention"}, Assumption: "nothing takes the highest ObjectId for the newest"},
		{Support: declared.Listed, Names: unstablePages,
			Reason: "each skip can order ties differently, so with more documents some are missed or repeated; add _id to the sort",
			Faults: []string{"contention"}, Assumption: "all documents fit on one page"},
		{Support: declared.Listed, Names: shrinkingPages,
			Reason: "with more documents, a skip passes over unprocessed ones; read the first page again, or continue after the last _id",
			Faults: []string{"contention"}, Assumption: "a result that shrinks is not paged with skip"},
		{Support: declared.Listed, Names: tiedPages,
			Reason: "no unique index covers the field, so the next page misses documents with the same value; also compare _id",
			Faults: []string{"contention"}, Assumption: "no page ends among equal values"},
		{Support: declared.Listed, Names: unreadDocuments,
			Reason: "with more documents, updateMany or deleteMany also hits unread ones; name the IDs with $in",
			Faults: []string{"contention"}, Assumption: "a result is read to its end before all of it is changed"},
		{Support: declared.Listed, Names: openPrefix,
			Reason: "^cart:1 also matches cart:10, which may be under another lock; end the pattern with a separator",
			Faults: []string{"contention"}, Assumption: "no unrelated value begins with a prefix"},
		{Support: declared.Listed, Names: growingDocument,
			Reason: "each copy adds to it, and a real server refuses every write beyond 16 MB; use $slice, or store each item apart",
			Faults: []string{"contention"}, Assumption: "no document outgrows the server's limit"},
		{Support: declared.Listed, Names: movedDocument,
			Reason: "the update moves it within an index, where a cursor past its first 101 documents can meet it; read them all first",
			Faults: []string{"contention"}, Assumption: "a cursor is read to its end before its documents are updated"},
		{Support: declared.Listed, Names: addedDocument,
			Reason: "they match its filter, so it can meet them past its first 101 documents; read them all first",
			Faults: []string{"contention"}, Assumption: "a cursor is read to its end before matching documents are inserted"},
		{Support: declared.Listed, Names: createdByBoth,
			Reason: "two conflict here because both create it, which may hide write skew; create it in --setup",
			Faults: evidence.Races, Assumption: "transactions also conflict once their collections exist"},
		{Support: declared.Listed, Names: severalAddresses,
			Reason: "all lead to the primary here; in production one may be another cluster, or a secondary that lags",
			Faults: evidence.Races, Assumption: "the addresses name one server"},
	},
}
