// Works under redlock 5, which renews the lock and aborts a signal once it is lost.
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
// @ts-expect-error The package does not export its types.
import Redlock from 'redlock5';

/** @param {Error} error */
const log = error => console.error(error.message);
const addresses = (process.env.REDIS ?? 'localhost:6379').split(',');
// docs/reference/library-findings.md explains the command timeout and why there are no retries.
const servers = addresses.map(address => new Redis(`redis://${address}`, { commandTimeout: 500 }).on('error', log));
const redlock = new Redlock(servers, { retryCount: 0 });

/** @param {AbortSignal} signal */
async function work(signal) {
  await sleep(12_000, undefined, { signal });
  await fetch('http://doc/', { method: 'POST', body: process.env.NAME, signal });
}

await redlock.using(['lock:doc'], 10_000, work).catch(log);
servers.forEach(server => server.disconnect());
