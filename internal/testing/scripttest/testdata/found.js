// Reproduces the findings of docs/reference/library-findings.md in real time, with a TTL of 2 s.
// Usage: found.js REDIS_PORT FINDING plain|mitigated
const { once } = require('node:events');
const net = require('node:net');
const { setTimeout: sleep } = require('node:timers/promises');
const { Redis } = require('ioredis');
const { Mutex } = require('redis-semaphore');
// @ts-expect-error The package does not export its types.
const { default: Redlock } = require('redlock5');

const TTL = 2000;
const port = Number(process.argv[2]);
const mitigated = process.argv[4] === 'mitigated';
const direct = new Redis(port, '127.0.0.1');
let partitioned = false;

/** Connects through a relay that drops all requests during a partition. */
async function connectThroughRelay() {
  const relay = net.createServer(client => {
    const server = net.connect(port, '127.0.0.1');
    client.on('data', data => partitioned || server.write(data));
    server.pipe(client);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const address = /** @type {net.AddressInfo} */ (relay.address());
  const redis = new Redis(address.port, '127.0.0.1', mitigated ? { commandTimeout: TTL / 2 } : {});
  await once(redis, 'ready');
  return redis;
}

/** @param {string} key */
async function loseInPartition(key) {
  partitioned = true;
  await sleep(3 * TTL);
  if (!await direct.set(key, 'rival', 'NX')) throw new Error('the lock has not expired');
}

/** @param {boolean} affected */
function finish(affected) {
  console.log(affected ? 'affected' : 'not affected');
  process.exit();
}

/** @type {Record<string, () => Promise<void>>} */
const findings = {
  async 'redlock-retries'() {
    await direct.set('doc', 'rival', 'PX', 2 * TTL);
    const redlock = new Redlock([direct], { retryCount: mitigated ? 0 : -1 });
    /** @param {AbortSignal} signal */
    const work = signal => sleep(50).then(() => finish(signal.aborted));
    for (;;) await redlock.using(['doc'], TTL, work).catch(() => sleep(200));
  },
  async 'redlock-partition'() {
    const redlock = new Redlock([await connectThroughRelay()], { retryCount: 0 });
    await redlock.using(['doc'], TTL, async (/** @type {AbortSignal} */ signal) => {
      await loseInPartition('doc');
      finish(!signal.aborted);
    });
  },
  async 'semaphore-partition'() {
    const mutex = new Mutex(await connectThroughRelay(), 'doc', { lockTimeout: TTL });
    await mutex.acquire();
    // A failed renewal is an unhandled rejection, which by default ends the process.
    process.on('unhandledRejection', error => finish(!String(error).includes('Command timed out')));
    await loseInPartition('mutex:doc');
    finish(mutex.isAcquired);
  },
};
findings[process.argv[3]]();
