// Reports a timeout after 1 s of waiting, while its polling goes on and later takes the key for nobody.
const Redis = require('ioredis');
const { setTimeout: sleep } = require('node:timers/promises');
const db = new Redis(), me = crypto.randomUUID();
async function poll() {
  while (!await db.set('lock:mail', me, 'EX', 30, 'NX')) await sleep(400);
  return true;
}
const free = () => db.eval("if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end", 1, 'lock:mail', me);
(async () => {
  console.log('lock: acquire mail');
  if (await Promise.race([poll().catch(() => false), sleep(1000, false)])) {
    console.log('lock: acquired mail');
    await sleep(2000);
    await db.set('mail', me);
    console.log('lock: release mail');
    await free();
    console.log('lock: released mail');
  } else {
    console.log('lock: acquired mail timeout');
  }
  await sleep(5000);
})().finally(() => db.disconnect());
