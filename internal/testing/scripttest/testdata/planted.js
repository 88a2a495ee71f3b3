// A correct job under a renewed lock. The name of a rule as its argument plants a bug.
const { setTimeout: sleep } = require('node:timers/promises');
const { Redis } = require('ioredis');

const IF_OWNER = 'if redis.call("get", KEYS[1]) == ARGV[1] then return';
const RENEW = `${IF_OWNER} redis.call("pexpire", KEYS[1], ARGV[2]) else return 0 end`;
const RELEASE = `${IF_OWNER} redis.call("del", KEYS[1]) else return 0 end`;
const KEY = 'lock:doc';
const TTL = 10_000;
const bug = process.argv[2];
const token = crypto.randomUUID();
const redis = new Redis().on('error', () => {});

async function acquire() {
  return redis.set(KEY, token, 'PX', TTL, 'NX');
}

async function renew() {
  return redis.eval(RENEW, 1, KEY, token, TTL); // BUG renews-after-release
}

async function release() {
  if (bug === 'releases-foreign-lock') return redis.del(KEY); // BUG releases-foreign-lock
  return redis.eval(RELEASE, 1, KEY, token);
}

async function main() {
  console.log('lock: acquire doc');
  if (!await acquire().catch(() => false)) return console.log('lock: acquired doc failed');
  console.log('lock: acquired doc');
  let lost = false;
  const renewal = setInterval(async () => {
    if (!await renew().catch(() => false)) lost = true;
  }, 3000).unref();
  await sleep(4000);
  if (!lost) await redis.set('doc', token).catch(String);
  if (bug !== 'renews-after-release') clearInterval(renewal);
  console.log('lock: release doc');
  console.log('lock: released doc', await release().then(() => '', String));
  await sleep(3000);
}

main().finally(() => redis.disconnect());
