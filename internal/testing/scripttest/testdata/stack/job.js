// Takes a lock without a TTL. Its argument selects what else it needs.
const { readFile } = require('node:fs/promises');
const { promisify } = require('node:util');
const { gzip } = require('node:zlib');
const Redis = require('ioredis5');
const { pack } = require('msgpackr'); // It tries to load an addon.

const RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const log = process.argv[2] === 'transport'
  ? require('pino')({ transport: { target: 'pino/file', options: { destination: 'job.log' } } })
  : console;

// Each connection of ioredis 5 reads a file on the thread pool.
const redis = new Redis(), events = new Redis();

async function main() {
  const key = 'lock:export', token = crypto.randomUUID(), ttl = process.env.FIXED ? ['EX', 10] : [];
  if (!(await redis.set(key, token, ...ttl, 'NX'))) return; // bug
  await promisify(gzip)(await readFile(__filename));
  log.info('exporting');
  await redis.set('export', pack('done'));
  await redis.eval(RELEASE, 1, key, token);
}

main().catch(error => console.error(error.message)).finally(() => [redis, events].forEach(client => client.disconnect()));
