# frozen_string_literal: true

# A correct job under a renewed lock. The name of a rule as its argument plants a bug.

require 'redis'
require 'securerandom'

IF_OWNER = "if redis.call('get', KEYS[1]) == ARGV[1] then return"
RENEW = "#{IF_OWNER} redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end".freeze
RELEASE = "#{IF_OWNER} redis.call('del', KEYS[1]) else return 0 end".freeze
KEY = 'lock:doc'
TTL = 10_000
BUG = ARGV.fetch(0)
TOKEN = SecureRandom.hex
REDIS = Redis.new(timeout: 2, reconnect_attempts: 0)

def succeeds?
  yield
rescue Redis::BaseError
  false
end

def acquire
  REDIS.set(KEY, TOKEN, nx: true, px: TTL)
end

def renew
  return REDIS.pexpire(KEY, TTL) if BUG == 'renews-foreign-lock' # BUG renews-foreign-lock

  REDIS.eval(RENEW, [KEY], [TOKEN, TTL]) == 1
end

def release
  return REDIS.del(KEY) if BUG == 'releases-foreign-lock' # BUG releases-foreign-lock

  REDIS.eval(RELEASE, [KEY], [TOKEN])
end

exit unless succeeds? { acquire }
watchdog = Thread.new do
  sleep 3
  sleep 3 while succeeds? { renew }
end
succeeds? { REDIS.set('doc', TOKEN) } unless watchdog.join(4)
watchdog.kill
succeeds? { release }
