// Releases without an owner check. Its argument selects what else it needs.
const fs = require('node:fs');
const Redis = require('ioredis5');

const RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
const work = {
  // Each connection of ioredis 5 also reads a file.
  pool: () => Promise.all([fs.promises.readFile(__filename), require('node:util').promisify(require('node:zlib').gzip)('text')]),
  addon: () => require('msgpackr').pack({ done: true }),
  transport: () => require('pino')({ transport: { target: 'pino/file', options: { destination: 'job.log' } } }).info('exporting'),
}[process.argv[2]];

const redis = new Redis(), events = new Redis();
async function main() {
  const key = 'lock:export', token = crypto.randomUUID();
  if (!(await redis.set(key, token, 'EX', 10, 'NX'))) return;
  await work();
  await redis.set('export', 'done');
  if (process.env.FIXED) await redis.eval(RELEASE, 1, key, token);
  else await redis.del(key); // bug
}
main().catch(error => console.error(error.message)).finally(() => [redis, events].forEach(client => client.disconnect()));
