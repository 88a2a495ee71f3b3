// Runs one process of a program after another, in lock step with the simulator.
//
// The real event loop is left with promises and the thread pool. Each time it
// runs dry, one callback of the virtual loop runs, so the two never race.
'use strict';
const { binding } = require('./internals.cjs');
const addons = require('./addons.cjs');
const callers = require('./callers.cjs');
const channel = require('./channel.cjs');
const clocks = require('./clocks.cjs');
const globals = require('./globals.cjs');
const guards = require('./guards.cjs');
const http = require('./http.cjs');
const lifecycle = require('./lifecycle.cjs');
const lineage = require('./lineage.cjs');
const loop = require('./loop.cjs');
const machine = require('./machine.cjs');
const modules = require('./modules.cjs');
const network = require('./network.cjs');
const queues = require('./queues.cjs');
const random = require('./random.cjs');
const typescript = require('./typescript.cjs');

/** ES modules are never freed, so an interpreter retires at this many bytes. */
const RETIREMENT_SIZE = 200 << 20;

const { TCP, constants } = binding('tcp_wrap');
const closeHandle = TCP.prototype.close;

/** @type {() => void} */
let restoreGlobals;
/** @type {ReturnType<typeof loop.callbacks>} */
let callbacks;

function startProcess() {
  if (channel.state.reusable && process.memoryUsage.rss() > RETIREMENT_SIZE) channel.quit(0);
  restoreGlobals();
  const start = channel.awaitStart();
  for (const part of [lifecycle, lineage, clocks, random, network, queues, http, loop, modules]) part.reset(start);
  callbacks = loop.callbacks(() => modules.runMain(start.file));
}

function scheduleCallback() {
  try {
    channel.state.handlingInput = false;
    addons.reset();
    if (!channel.state.alive) startProcess();
    const callback = callbacks.next().value;
    // Closing a handle is the cheapest way to get one more iteration of the real loop.
    closeHandle.call(new TCP(constants.SOCKET), () => channel.state.alive && callback?.());
  } catch (error) {
    channel.fail(error);
  }
}

try {
  // The thread pool reads its size from the environment on first use, and a process replaces the environment.
  require('node:fs').access(__filename, () => {});
  lifecycle.install(scheduleCallback);
  for (const part of [clocks, random, machine, network, queues, http, loop, guards, addons, typescript, modules, lineage]) part.install();
  restoreGlobals = globals.save();
  callers.install();
} catch (error) {
  channel.fail(error);
}
