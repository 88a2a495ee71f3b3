// The virtual event loop. It has the phases of libuv (input, immediates, timers)
// and runs Node's own timer lists.
'use strict';
const { state } = require('./channel.cjs');
const clocks = require('./clocks.cjs');
const { binding, internal, replace } = require('./internals.cjs');
const lifecycle = require('./lifecycle.cjs');
const network = require('./network.cjs');
const queues = require('./queues.cjs');

/** So many iterations in one instant are a busy loop, in which each further one takes time. */
const FREE_ITERATIONS = 200;

const native = binding('timers');
const timers = internal('timers');
const { processImmediate, processTimers } = timers.getTimerCallbacks(Reflect.get(process, '_tickCallback'));
const reportUncaught = Reflect.get(process, '_fatalException');

let iterations = 0;
let busyMilliseconds = 0;
let lastPoll = 0;
/** Whether a pause made the last poll last beyond its timeout. */
let overslept = false;

const hasImmediates = () => native.immediateInfo[timers.immediateInfoFields.kRefCount] > 0;
const isActive = () => hasImmediates() || native.timeoutInfo[0] > 0 || network.isActive();
const nextTimer = () => timers.timerListQueue.peek()?.expiry ?? Infinity;

/**
 * Runs a phase to its end. Node.js resumes one that an exception has cut short.
 * @param {() => void} phase
 */
function finish(phase) {
  for (;;) {
    try {
      return phase();
    } catch (error) {
      reportUncaught(error, false);
    }
  }
}

const runImmediates = () => finish(processImmediate);
const runTimers = () => finish(() => state.alive && processTimers(clocks.loopTime()));

/** Returns how many milliseconds the loop may wait for input. */
function pollTimeout() {
  const untilTimer = lifecycle.hasSignal() ? 0 : Math.max(0, Math.ceil(nextTimer() - clocks.loopTime()));
  if (!hasImmediates() || state.now > lastPoll) iterations = busyMilliseconds = 0;
  if (!hasImmediates()) return untilTimer;
  if (++iterations <= FREE_ITERATIONS) return 0;
  const step = Math.min(untilTimer, clocks.busyStep(busyMilliseconds));
  busyMilliseconds += step;
  if (step === untilTimer) iterations = 0; // The timer may end the loop.
  return step;
}

/** Waits, and returns the connections to read from. */
function poll() {
  clocks.endBusyLoop();
  const readers = network.readers();
  const timeout = pollTimeout();
  // Input takes time to arrive, so a second look in one instant can be saved.
  if (timeout === 0 && state.now === lastPoll && !overslept) return [];
  const deadline = clocks.loopTime() + timeout;
  if (timeout > 0) queues.reset();
  const ready = clocks.wait(timeout, readers.map(({ id }) => id));
  lastPoll = state.now;
  // A pause interrupts epoll_wait, and libuv then runs overdue timers before it polls again.
  overslept = timeout > 0 && clocks.loopTime() > deadline;
  return overslept ? [] : readers.filter(({ id }) => ready.includes(id));
}

/**
 * Yields the callbacks of a process, up to its exit.
 * @param {() => void} main
 * @returns {Generator<() => void, void>}
 */
function* callbacks(main) {
  yield main;
  yield runTimers;
  do {
    while (isActive()) {
      for (const connection of poll()) yield () => connection.read();
      if (lifecycle.hasSignal()) yield lifecycle.deliverSignal;
      if (timers.immediateQueue.head) yield runImmediates;
      if (nextTimer() <= clocks.loopTime()) yield runTimers;
      if (!state.alive) return;
    }
    yield () => lifecycle.emit('beforeExit', process.exitCode ?? 0);
  } while (isActive());
  yield () => lifecycle.exit();
}

function install() {
  const ignore = () => {};
  // Native immediates share their counter with ours, which must not keep the real loop busy.
  native.setupTimers(native.toggleImmediateRef.bind(native, false), ignore);
  replace(native, { getLibuvNow: clocks.loopTime, scheduleTimer: ignore, toggleTimerRef: ignore, toggleImmediateRef: ignore });
  const probe = setTimeout(ignore, 1);
  clearTimeout(probe);
  if (Reflect.get(probe, '_idleStart') !== clocks.loopTime()) throw new Error('its timers do not use the virtual clock');
}

function reset() {
  while (timers.timerListQueue.peek()) delete timers.timerListMap[timers.timerListQueue.shift().msecs];
  while (timers.immediateQueue.head) clearImmediate(timers.immediateQueue.head);
  native.timeoutInfo[0] = iterations = busyMilliseconds = lastPoll = 0;
  overslept = false;
}

module.exports = { install, reset, callbacks };
