// A re-entrant lock. With the argument "bug", the whole process counts as its holder.
const http = require('node:http');
const Redis = require('ioredis');

const redis = new Redis();
const everyone = {};
const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";

async function locked(owner, work) {
  if (owner.token) return await work();
  const token = String(Math.random());
  if (!(await redis.set('lock', token, 'PX', 10000, 'NX'))) return false;
  owner.token = token;
  try {
    return await work();
  } finally {
    owner.token = undefined;
    await redis.eval(RELEASE, 1, 'lock', token);
  }
}

async function count() {
  const old = await redis.get('count');
  return await redis.set('count', Number(old) + 1);
}

http.createServer(async (request, response) => {
  const done = await locked(process.argv[2] === 'bug' ? everyone : request, count).catch(() => false);
  response.writeHead(done ? 200 : 409).end();
}).listen(3000);
