package redis

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/simulator/redistap"
)

// The behaviours that the code reports by name.
const (
	noNotifications    = "Redis keyspace notifications"
	watchedKey         = "watching a Redis key through keyspace notifications"
	partialReplication = "the effect of redis.set_repl"
	otherLua           = "goto or an unknown flag in a Redis script"
	repeatedMember     = "a ZADD with a condition that names a member twice"
	severalShards      = "a Redis Cluster with several shards"
	sentinelFailures   = "failures of the Redis Sentinels themselves"
	severalMasters     = "several names of masters in Redis Sentinel"
	severalAddresses   = "separate Redis servers behind the program's addresses"
	keyAtTwoAddresses  = "the use of one Redis key through two addresses"
	otherStreamInfo    = "XINFO in this release of Redis"
	laterRelease       = "what has changed since Redis 8.8"
	splitPipeline      = "races within a Redis pipeline"
	sortedLocks        = "the order of locks that are named in a Redis hash or set"
	replicaReads       = "reads from a Redis replica"
	lateTimeout        = "the lateness of a holder's blocking timeouts in Redis"
	separateExpire     = "a Redis key that never gets its EXPIRE"
	expiryAfterProbe   = "a Redis key that expires just after EXISTS or TTL"
	expiryBeforeWrite  = "a Redis key that expires between a read and a write"
	lostTTL            = "a lost update of the TTL of a Redis key"
	contestedTTL       = "a race between two TTLs for one Redis key"
	published          = "repeated or missing messages of PUBLISH"
	partlyApplied      = "a Redis transaction or script that is applied in part"
	evictedScript      = "the eviction of a script that is used inside MULTI from Redis 7.4 on"
	lostScript         = "NOSCRIPT for an EVALSHA inside MULTI"
	timeAsMember       = "a time in seconds or milliseconds as a member of a Redis set"
	tiedTimes          = "a tie between the times that rank the members of a Redis sorted set"
	timeAsCursor       = "a time as the cursor in a Redis stream or sorted set"
	repeatedTail       = "an entry that is added between two reads of a Redis stream from $"
	timeAsEntryID      = "the current time as the ID of a Redis stream entry"
	timeAsVersion      = "a time in seconds or milliseconds as the version of a Redis key"
	immediateWait      = "a WAIT inside a Redis transaction"
	missingInfo        = "the other fields of INFO in Redis"
	foreignWait        = "a WAIT on another Redis connection than that of the write"
	openPattern        = "other Redis keys that match a pattern"
	longUnpack         = "a Redis script that unpacks 8000 items after a write"
	entryIDOrder       = "the order of stream IDs as strings in a Redis script"
	unreadItems        = "Redis items beyond a range that are then deleted with it"
	shrinkingPages     = "further pages of a Redis list or sorted set that shrinks as it is processed"
	trimmedStream      = "the entries that MINID trims from a Redis stream with consumers"
	replacedBatch      = "the items of an unfinished batch that RENAME replaces in Redis"
	cappedQueue        = "a backlog beyond the length to which a Redis queue is trimmed"
	idleBatch          = "a batch of stream entries that outlasts the idle time of a claim"
	lateInvalidation   = "the lateness of the message that a tracked Redis lock has expired"
	unpaddedTime       = "unpadded microseconds from TIME in a Redis script"
	narrowCounter      = "the overflow of a counter of under 32 bits in a BITFIELD"
	tiedSort           = "a tie in the table.sort of a Redis script"
	lostData           = evidence.LostInRestart
)

// Declared implements [protocol.Protocol].
func (Protocol) Declared() declared.Server {
	return declared.Server{Name: "Redis", Lists: []*declared.List{
		commands, options, declared.Leases, declared.Names, behaviours,
	}}
}

var commands = &declared.List{
	Title: "command", Phrase: "the Redis command %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `GET, SET, SETNX, SETEX, PSETEX, GETSET, GETDEL, GETEX, DELEX, MGET, MSET, MSETNX,
			APPEND, STRLEN, GETRANGE, SETRANGE, INCR, INCRBY, INCRBYFLOAT, DECR, DECRBY, GETBIT, SETBIT, BITCOUNT, BITPOS, BITOP,
			BITFIELD, BITFIELD_RO, DEL, UNLINK, EXISTS, TYPE, TOUCH, RENAME, RENAMENX, KEYS, DBSIZE, FLUSHDB, FLUSHALL, SELECT`,
			Reason: "keys are replicated, persisted and evicted as the flags say"},
		{Support: declared.Simulated, Names: `EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT, EXPIRETIME, PEXPIRETIME, PERSIST, TTL, PTTL,
			TIME`,
			Reason: "they follow the server's virtual clock"},
		{Support: declared.Simulated, Names: `HGET, HSET, HSETNX, HMGET, HMSET, HDEL, HEXISTS, HGETALL, HKEYS, HVALS, HLEN, HSTRLEN,
			HINCRBY, HINCRBYFLOAT, LPUSH, RPUSH, LPUSHX, RPUSHX, LPOP, RPOP, LLEN, LINDEX, LINSERT, LRANGE, LREM, LSET,
			LTRIM, LPOS, LMOVE, RPOPLPUSH, SADD, SREM, SCARD, SISMEMBER, SMISMEMBER, SMEMBERS, SMOVE, SDIFF, SDIFFSTORE,
			SINTER, SINTERSTORE, SUNION, SUNIONSTORE, ZADD, ZREM, ZCARD, ZCOUNT, ZLEXCOUNT, ZSCORE, ZMSCORE, ZINCRBY, ZRANK,
			ZREVRANK, ZRANGE, ZREVRANGE, ZRANGEBYSCORE, ZREVRANGEBYSCORE, ZRANGEBYLEX, ZREVRANGEBYLEX, ZREMRANGEBYRANK,
			ZREMRANGEBYSCORE, ZREMRANGEBYLEX, ZPOPMIN, ZPOPMAX, ZINTERSTORE, ZUNIONSTORE, GEOADD, GEODIST, GEOPOS, GEORADIUS,
			GEORADIUS_RO, GEORADIUSBYMEMBER, GEORADIUSBYMEMBER_RO`,
			Reason: "collections are keys like any other; a hash lists its oldest field first, and a set comes sorted"},
		{Support: declared.Simulated, Names: `XADD, XDEL, XTRIM, XLEN, XRANGE, XREVRANGE, XREAD, XREADGROUP, XACK, XPENDING, XCLAIM,
			XAUTOCLAIM, XGROUP CREATE, XGROUP SETID, XGROUP DESTROY, XGROUP CREATECONSUMER, XGROUP DELCONSUMER, XINFO STREAM,
			XINFO GROUPS, XINFO CONSUMERS`,
			Reason: "streams have consumer groups"},
		{Support: declared.Simulated, Names: "BLPOP, BRPOP, BLMOVE, BRPOPLPUSH, BZPOPMIN, BZPOPMAX, WAIT",
			Reason: "they wait in virtual time"},
		{Support: declared.Simulated, Names: `MULTI, EXEC, DISCARD, WATCH, UNWATCH, EVAL, EVALSHA, EVAL_RO, EVALSHA_RO, SCRIPT LOAD,
			SCRIPT EXISTS, SCRIPT FLUSH, SCRIPT KILL`,
			Reason: "a transaction or a script is one step"},
		{Support: declared.Simulated, Names: `PUBLISH, SUBSCRIBE, PSUBSCRIBE, UNSUBSCRIBE, PUNSUBSCRIBE, CLIENT TRACKING,
			PUBSUB CHANNELS, PUBSUB NUMSUB, PUBSUB NUMPAT`,
			Reason: "messages cross the simulated network; opt-in and broadcast tracking are refused"},
		{Support: declared.Simulated, Names: `HELLO, QUIT, INFO, ROLE, READONLY, READWRITE, CLUSTER SLOTS, CLUSTER SHARDS,
			CLUSTER INFO, CLUSTER KEYSLOT, SENTINEL GET-MASTER-ADDR-BY-NAME, SENTINEL MASTER, SENTINEL MASTERS, SENTINEL REPLICAS,
			SENTINEL SLAVES, SENTINEL SENTINELS`,
			Reason: "clients find the current primary by them; INFO has the uptime and the run ID, but no statistics or offsets"},
		{Support: declared.Simulated, Names: "CONFIG GET, CONFIG SET",
			Reason: "GET has databases, timeout, maxmemory-policy and notify-keyspace-events, and SET the last"},
		{Support: declared.Harmless, Names: "AUTH, PING, ECHO, CLIENT SETNAME, CLIENT GETNAME, CLIENT NO-EVICT",
			Reason: "they concern only the connection, and every password is right"},
		{Support: declared.Listed, Names: "COMMAND",
			Reason: "it lists those of Redis 5 whatever --redis-version says, so code that looks for a later one there does not run"},
		{Support: declared.Listed, Names: "CLIENT ID",
			Reason: "the numbers are small here; a real server's are large, and begin again after a restart, so they are no fencing token",
			Faults: evidence.Crashes, Assumption: "no client ID outlives its server"},
		{Support: declared.Harmless, Names: "CLIENT SETINFO, CLIENT MAINT_NOTIFICATIONS, CLIENT NO-TOUCH, CLIENT CAPA",
			Reason: "libraries try them, and expect an error from older servers"},
		{Support: declared.Listed, Names: "SCAN, HSCAN, SSCAN, ZSCAN",
			Reason: "a real server has another order, and with more data more pages, which may be empty or repeat an item"},
		{Support: declared.Listed, Names: "SPOP, SRANDMEMBER",
			Reason: "each client gets the first member of those that it has had least often, and no other choice is tried",
			Faults: evidence.Races, Assumption: "it does not matter which member is picked"},
		{Support: declared.Listed, Names: "PFADD, PFCOUNT, PFMERGE", Reason: "the content of a HyperLogLog is not compared"},
		{Support: declared.Listed, Names: "MEMORY USAGE", Reason: "the size is not that of a real server"},
	},
}

var options = &declared.List{
	Title: "option", Phrase: "the Redis option %s",
	Entries: []declared.Entry{
		{Support: declared.Simulated, Names: `SET NX, SET XX, SET GET, SET EX, SET PX, SET EXAT, SET PXAT, SET KEEPTTL, SET IFEQ,
			SET IFNE, GETEX EX, GETEX PX, GETEX EXAT, GETEX PXAT, GETEX PERSIST, DELEX IFEQ, DELEX IFNE, *EXPIRE* NX, *EXPIRE* XX,
			*EXPIRE* GT, *EXPIRE* LT`,
			Reason: "they set conditions and TTLs"},
		{Support: declared.Simulated, Names: "HELLO AUTH, HELLO SETNAME", Reason: "they act as the commands do"},
		{Support: declared.Simulated, Names: `*SCAN MATCH, *SCAN COUNT, SCAN TYPE, LPOS RANK, LPOS COUNT, LPOS MAXLEN, BITOP AND,
			BITOP OR, BITOP XOR, BITOP NOT, ZADD NX, ZADD XX, ZADD GT, ZADD LT, ZADD CH, ZADD INCR, ZRANGE BYSCORE, ZRANGE BYLEX,
			ZRANGE REV, Z*RANGE* LIMIT, Z*RANGE* WITHSCORES, *FLUSH* ASYNC, *FLUSH* SYNC,
			Z*STORE WEIGHTS, Z*STORE AGGREGATE, Z*STORE SUM, Z*STORE MIN, Z*STORE MAX, GEORADIUS* WITHCOORD, GEORADIUS* WITHDIST,
			GEORADIUS* COUNT, GEORADIUS* ASC, GEORADIUS* DESC`,
			Reason: "they act as in Redis 7.0"},
		{Support: declared.Simulated, Names: `XADD NOMKSTREAM, XADD MAXLEN, XADD MINID, XADD LIMIT, XTRIM MAXLEN, XTRIM MINID,
			XTRIM LIMIT, X* COUNT, XREAD* BLOCK, XREAD* STREAMS, XREADGROUP GROUP, XREADGROUP NOACK, XPENDING IDLE, XCLAIM IDLE,
			XCLAIM TIME, XCLAIM RETRYCOUNT, XCLAIM FORCE, XCLAIM LASTID, X*CLAIM JUSTID, XGROUP CREATE MKSTREAM,
			XGROUP * ENTRIESREAD`,
			Reason: "they act as in Redis 7.0, but trimming is always exact"},
	},
}

var behaviours = &declared.List{
	Title: "behaviour",
	Entries: []declared.Entry{
		{Support: declared.Refused, Names: "the Redis command *, the Lua function *",
			Reason: "the model lacks most commands that are not above, such as functions, hash field TTLs and HRANDFIELD, " +
				"and Lua's struct and redis.setresp"},
		{Support: declared.Listed, Names: noNotifications,
			Reason: "the program turns them on or subscribes to them, but none is sent, so their handlers never run",
			Faults: evidence.Races, Assumption: "no handler of a keyspace notification races"},
		{Support: declared.Refused, Names: watchedKey, Reason: "the program may be waiting for its lock"},
		{Support: declared.Listed, Names: partialReplication, Reason: "every write of a script is replicated and persisted",
			Faults: evidence.Crashes},
		{Support: declared.Untested, Names: redistap.TypedReply, Reason: "the program gets an empty list"},
		{Support: declared.Untested, Names: redistap.ScriptRandom, Reason: "every script draws the same numbers, as before Redis 7.0"},
		{Support: declared.Listed, Names: redistap.ValkeyName, Reason: "only Valkey has it, and on Redis the script fails"},
		{Support: declared.Untested, Names: otherLua + "," + redistap.WhileSubscribed, Reason: "a real server refuses it"},
		{Support: declared.Untested, Names: redistap.OddScore, Reason: "a real server may read it differently"},
		{Support: declared.Untested, Names: redistap.OldRange + "," + redistap.SeveralConditions,
			Reason: "a real server may accept it, or answer differently"},
		{Support: declared.Listed, Names: redistap.OldScriptError, Reason: "it is that of the command here, but ERR or none there"},
		{Support: declared.Listed, Names: redistap.ErrorWording, Reason: "only its code is known to be that of a real server"},
		{Support: declared.Listed, Names: redistap.GeoDigits, Reason: "they are rounded differently"},
		{Support: declared.Listed, Names: narrowCounter,
			Reason: "no run counts that far, and it then wraps around, stops or fails; give a token or an ID the type i64",
			Faults: evidence.Races, Assumption: "no counter overflows"},
		{Support: declared.Listed, Names: redistap.FailedBitfield, Reason: "if it lengthens the key, that counts as a change only here"},
		{Support: declared.Listed, Names: redistap.PastExpiry,
			Reason: "it stores an expired key here and none there, so it may abort a transaction only here"},
		{Support: declared.Listed, Names: redistap.LostStream,
			Reason: "it fails at once here; a real one may fail with another code, or go on waiting"},
		{Support: declared.Untested, Names: repeatedMember, Reason: "only its last score counts here"},
		{Support: declared.Untested, Names: redistap.WatchedExpiry,
			Reason: "its expiry aborts the transaction here, but not there; give --redis-version all three numbers"},
		{Support: declared.Listed, Names: redistap.ReplicaSubscription, Reason: "it gets no message that is published on the primary"},
		{Support: declared.Untested, Names: redistap.UndeclaredKey,
			Reason: "it may be on another shard, and the script then fails halfway; pass it in KEYS"},
		{Support: declared.Listed, Names: severalShards,
			Reason: "there is one, so no slot moves, a fault hits all keys together, and KEYS, SCAN and WAIT cover them all",
			Faults: evidence.Crashes, Assumption: "the lock and the data are on one shard"},
		{Support: declared.Listed, Names: sentinelFailures, Reason: "they always agree, and name the current primary"},
		{Support: declared.Listed, Names: severalAddresses, Reason: "several addresses lead to one server here, so they fail together",
			Faults: evidence.Crashes, Assumption: "the addresses name one server"},
		{Support: declared.Untested, Names: keyAtTwoAddresses + "," + severalMasters,
			Reason: "they lead to one server here, but in production may be independent servers or a replica that lags; " +
				"for the servers of a Redlock, use --redis N"},
		{Support: declared.Listed, Names: otherStreamInfo, Reason: "the reply has the fields of Redis 7.0, and their meaning there"},
		{Support: declared.Listed, Names: laterRelease, Reason: "the model knows of no later change"},
		{Support: declared.Fatal, Names: "the key * in two Redis databases",
			Reason: "locks and data are known by their names alone"},
		{Support: declared.Untested, Names: redistap.RoughTrim, Reason: "it has removed entries that a real server may keep; trim without ~"},
		{Support: declared.Listed, Names: redistap.SortedHash,
			Reason: "they come sorted here unless the first run lists a hash; a small real one has the oldest first",
			Faults: evidence.Races, Assumption: "the order of a hash decides nothing"},
		{Support: declared.Listed, Names: redistap.LargeHash,
			Reason: "with over 512 fields, or a field or value of over 64 bytes, a real one has them in any order"},
		{Support: declared.Listed, Names: sortedLocks,
			Reason: "with other data, a real server may list the names in another order, so that two clients may deadlock",
			Faults: evidence.Races, Assumption: "the program sorts the locks that it holds together"},
		{Support: declared.Listed, Names: splitPipeline,
			Reason: "the commands of several calls run together here, but a real server can let a rival in between; use MULTI",
			Faults: evidence.Races, Assumption: "no pipeline has to be atomic"},
		{Support: declared.Simulated, Names: redistap.CoarseUptime,
			Reason: "the uptime is rounded up, as after a restart at the end of a second, so a guard has to wait for over the TTL"},
		{Support: declared.Listed, Names: redistap.SortedListing, Reason: "they come sorted here, and in any order there"},
		{Support: declared.Listed, Names: redistap.TableOrder,
			Reason: "pairs, next and cjson.encode have indexes ascending and other keys in order of insertion here, but not there"},
		{Support: declared.Untested, Names: redistap.TableLength,
			Reason: "#, unpack and the table functions go to the greatest index here, but may stop at any nil there; store false instead"},
		{Support: declared.Listed, Names: missingInfo,
			Reason: "here it has only the release, mode, role, uptime, run ID, eviction policy, loading and connected replicas, " +
				"so code that depends on another field does not run"},
		{Support: declared.Listed, Names: redistap.CaughtWrite,
			Reason: "an injected error fails the whole request, but with a full disk or on a replica the script goes on, " +
				"and the error of redis.pcall counts as true; use redis.call",
			Faults: []string{"server-error", "error-outage", "together"}, Assumption: "no script hides an error"},
		{Support: declared.Listed, Names: redistap.Address,
			Reason: "each call counts them from 1 here, and a real server uses a few again and again; take a token from the client",
			Faults: evidence.Races, Assumption: "nothing depends on an address in a script"},
		{Support: declared.Listed, Names: redistap.SparseArray,
			Reason: "cjson.encode fails once an index is over 10 and over twice the number of items; use strings as keys",
			Faults: []string{"contention"}, Assumption: "the indexes of an encoded table stay low"},
		{Support: declared.Untested, Names: redistap.TableEnd,
			Reason: "table.remove, table.sort and table.concat then act as in Redis only if the program also does this when it runs alone"},
		{Support: declared.Listed, Names: redistap.ErrorPlace,
			Reason: "Redis appends them, and the model only if a script also fails when the program runs alone; match a part of the text"},
		{Support: declared.Listed, Names: replicaReads, Reason: "the client looks for replicas, and there is none to lag (use --replicas 1)",
			Faults: []string{"contention"}, Assumption: "the program reads only from the primary"},
		{Support: declared.Listed, Names: lateTimeout, Reason: "they are exact here, but each can take 100 ms longer on an idle server",
			Faults: []string{"contention", "short-pause"}, Assumption: "the TTL allows for late timeouts"},
		{Support: declared.Listed, Names: separateExpire,
			Reason: "a client that fails after writing it leaves it for ever, and TTLs of data are not compared; use MULTI or a script",
			Faults: evidence.Interruptions, Assumption: "data that is left without its TTL does no harm"},
		{Support: declared.Listed, Names: expiryBeforeWrite,
			Reason: "the write then creates it without a TTL or its old content; check and write in one script",
			Faults: []string{"contention", "short-pause"}, Assumption: "no data expires between a read and its write"},
		{Support: declared.Listed, Names: expiryAfterProbe,
			Reason: "the next read then finds nothing, and SET refuses a TTL of 0 or less; read it once, and write with XX KEEPTTL",
			Faults: []string{"contention", "short-pause"}, Assumption: "the program copes with data that has just expired"},
		{Support: declared.Listed, Names: lostTTL,
			Reason: "the program reads it and sets another without a lock, and TTLs of data are not compared; do both in one script",
			Faults: []string{"contention"}, Assumption: "the last TTL may win"},
		{Support: declared.Listed, Names: contestedTTL,
			Reason: "a late EXPIRE or PERSIST can undo the other, and TTLs of data are not compared; check and set it in one script",
			Faults: []string{"contention"}, Assumption: "the last TTL may win"},
		{Support: declared.Listed, Names: partlyApplied,
			Reason: "a part has failed, and Redis keeps the other writes, which is not counted as damage; check before the first write",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a transaction or script may be applied in part"},
		{Support: declared.Listed, Names: lostScript,
			Reason: "a restart or failover drops the script, and the other writes are then applied without it; use EVAL there",
			Faults: evidence.Crashes, Assumption: "a transaction may be applied without its script"},
		{Support: declared.Listed, Names: evictedScript,
			Reason: "a real server keeps only the last 500 that came by EVAL, and the other writes are then applied without it; use EVAL there",
			Faults: []string{"contention"}, Assumption: "no script is evicted"},
		{Support: declared.Listed, Names: timeAsMember,
			Reason: "two real requests can read the same time, and then count as one; add a random suffix",
			Faults: []string{"contention"}, Assumption: "no two requests add the same time to a set"},
		{Support: declared.Listed, Names: timeAsCursor,
			Reason: "real items can share a millisecond, and are then skipped or read twice; keep the whole ID, or use a counter as the score",
			Faults: []string{"contention"}, Assumption: "no two items have the time of a cursor"},
		{Support: declared.Listed, Names: repeatedTail,
			Reason: "$ skips what has arrived since the last reply; go on from the ID of the last entry",
			Faults: evidence.Races, Assumption: "a reader may miss entries while it is busy"},
		{Support: declared.Listed, Names: tiedTimes,
			Reason: "two real requests can read the same time, and the later one may then rank first; use ZCARD, or a counter as the score",
			Faults: []string{"contention"}, Assumption: "no two members get the same time as their score"},
		{Support: declared.Listed, Names: timeAsEntryID,
			Reason: "two real requests can read the same time, even under a lock, and XADD refuses the second; use * as the ID",
			Faults: []string{"contention"}, Assumption: "no two entries of a stream get the same time"},
		{Support: declared.Listed, Names: timeAsVersion,
			Reason: "two real writes can store the same one, so a stale update passes the check; use a counter",
			Faults: []string{"contention"}, Assumption: "no two updates of a key store the same time"},
		{Support: declared.Listed, Names: openPattern,
			Reason: "cart:1* also matches cart:10, which may be under another lock; put a separator before the *",
			Faults: evidence.Races, Assumption: "no unrelated key matches a pattern"},
		{Support: declared.Listed, Names: longUnpack,
			Reason: "nothing is seen to limit them; with that many it fails, and Redis keeps the earlier write; unpack slices",
			Faults: []string{"contention"}, Assumption: "a script moves fewer than 8,000 items"},
		{Support: declared.Listed, Names: entryIDOrder,
			Reason: "within a millisecond, -10 is then less than -9; compare both parts with tonumber",
			Faults: []string{"contention"}, Assumption: "no millisecond has more than ten entries of a stream"},
		{Support: declared.Listed, Names: unreadItems,
			Reason: "with more items, some are deleted unread; remove only those that were returned",
			Faults: []string{"contention"}, Assumption: "a range is read to its end before it is deleted"},
		{Support: declared.Listed, Names: cappedQueue,
			Reason: "trimming also drops items that no consumer has handled; remove only finished ones, or refuse new ones",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "no queue reaches its maximum length"},
		{Support: declared.Listed, Names: shrinkingPages,
			Reason: "with more items, the offset passes over unprocessed ones; read the first page again",
			Faults: []string{"contention"}, Assumption: "a result that shrinks is not paged with an offset"},
		{Support: declared.Listed, Names: trimmedStream,
			Reason: "it also drops those of a slow or dead consumer; use XDEL, or trim below the oldest that is pending or undelivered",
			Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "no unacknowledged entry is trimmed"},
		{Support: declared.Listed, Names: replacedBatch,
			Reason: "what an interrupted client has left there is lost; use RENAMENX, and finish that batch first",
			Faults: evidence.Interruptions, Assumption: "an unfinished batch may be lost"},
		{Support: declared.Listed, Names: idleBatch,
			Reason: "its last entries are idle while they wait, so with a backlog a rival claims them from a healthy worker; " +
				"read fewer, or let a repeat do no harm",
			Faults: []string{"contention"}, Assumption: "a batch is done before its entries can be claimed"},
		{Support: declared.Listed, Names: lateInvalidation,
			Reason: "it comes within 100 ms here, but among many keys with a TTL only after minutes; wait at most for the lock's TTL",
			Faults: evidence.Interruptions, Assumption: "no client relies on a message about an expiry"},
		{Support: declared.Listed, Names: unpaddedTime,
			Reason: "they have fewer digits in the first tenth of a second, so the joined time jumps; use string.format with %06d",
			Faults: evidence.Races, Assumption: "a joined time is not used as a number"},
		{Support: declared.Listed, Names: tiedSort,
			Reason: "a few equal items keep their order here, but not there; compare a second, unique field",
			Faults: []string{"contention"}, Assumption: "the order of equal items decides nothing"},
		declared.FenceExpiry,
		declared.UIDOrder,
		{Support: declared.Listed, Names: redistap.TextOrder, Reason: "they are compared as strings, so 10 is less than 9; use tonumber",
			Faults: evidence.Races, Assumption: declared.SameLength},
		{Support: declared.Listed, Names: redistap.LetterOrder,
			Reason: "they are compared as bytes here, but by its locale on a real server, where a may precede B; compare numbers",
			Faults: []string{"contention"}, Assumption: "the server has the C locale"},
		{Support: declared.Listed, Names: foreignWait,
			Reason: "it may cover that write here, but a real server can answer before any replica has it; send both in one pipeline, without MULTI",
			Faults: []string{"failover", "split-brain", "together"}, Assumption: "nothing relies on WAIT"},
		{Support: declared.Untested, Names: immediateWait,
			Reason: "it returns at once, and a real server may count replicas that lack the write; send it after EXEC"},
		{Support: declared.Listed, Names: published, Reason: "they are delivered, but only what a tested subscriber writes is judged"},
		{Support: declared.Listed, Names: lostData,
			Reason: "it is not counted as damage, though work that it marks as done is then repeated (see --persistence)",
			Faults: evidence.Crashes, Assumption: evidence.RedisMayForget},
	},
}
