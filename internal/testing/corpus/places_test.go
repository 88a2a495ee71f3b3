//go:build corpus && linux

package corpus

// places holds, for each bug that is found, parts of the lines in its driver that a finding may blame: the call of the
// library's faulty code, or the write that it leaves unprotected. They follow from the report, not from a result.
var places = map[string][]string{
	"redis-py-415":            {"with db.lock("},
	"redis-py-416":            {"with seats_lock"},
	"redis-py-621":            {"with db.lock(", "db.set("},
	"redis-py-1031":           {"with Lock("},
	"python-redis-lock-71":    {"with redis_lock.Lock("},
	"sherlock-66":             {"lock.renew()", "db.set("},
	"beaker-164":              {"acquire_write_lock()"},
	"celery-once-7":           {"bill.delay("},
	"walrus-110":              {"with db.lock("},
	"redlock-3":               {"with RedLock(", "db.set("},
	"node-redlock-2":          {"call('extend'"},
	"redis-lock-4":            {"lock('cart'"},
	"redis-semaphore-175":     {"mutex.acquire()"},
	"redis-semaphore-205":     {"senders.acquire()", "senders.release()"},
	"shedlock-105":            {".executeWithLock("},
	"spring-integration-8699": {"lock.unlock()"},
}
