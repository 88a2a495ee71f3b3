# frozen_string_literal: true

# The counter of app.py, for Rack.
require 'redis'
require 'securerandom'

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"
DB = Redis.new

def count
  token = SecureRandom.hex
  return 409 unless DB.set('lock:n', token, nx: true, ex: 10)

  DB.set('n', DB.get('n').to_i + 1)
  if ENV['BUG']
    DB.del('lock:n') # BUG releases-foreign-lock
  else
    DB.eval(RELEASE, ['lock:n'], [token])
  end
  200
end

run ->(request) { [request['REQUEST_METHOD'] == 'POST' ? count : 405, {}, []] }
