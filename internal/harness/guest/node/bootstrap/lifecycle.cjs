// The identity of a process, its output, its signals and its end.
'use strict';
const fs = require('node:fs');
const os = require('node:os');
const { Writable } = require('node:stream');
const { inspect } = require('node:util');
const addons = require('./addons.cjs');
const { here } = require('./callers.cjs');
const { addToBatch, call, state } = require('./channel.cjs');
const { refuse } = require('./guards.cjs');
const { binding, replace, wrap } = require('./internals.cjs');
const { userSite } = require('./sourcemaps.cjs');

const TERMINATING = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGKILL', 'SIGUSR2', 'SIGTERM'];
const MAX_CRASH_LINES = 6;
/** Emits an event to the program's listeners. */
const emit = /** @type {(event: string, ...args: unknown[]) => boolean} */ (process.emit.bind(process));

let hostname = '';
let exiting = false;
/** @type {[string, number][]} The signals whose handlers have not run yet. */
let signals = [];

/** A socket or a timer that is logged shows numbers from a counter of the interpreter, which earlier processes have used too. */
const ASYNC_ID = /(Symbol\((?:(?:trigger_)?async_id_symbol|asyncId|triggerId)\)]?: )\d+/g;

/** @param {string | Uint8Array} text */
function print(text) {
  const given = Buffer.from(text);
  const data = given.includes('Symbol(') ? Buffer.from(given.toString('latin1').replace(ASYNC_ID, '$1#'), 'latin1') : given;
  if (data.length > 0 && !addToBatch(data)) call({ op: 'print', data: data.toString('base64'), ...here().caller() });
  return given.length;
}

/** @param {unknown} fd */
const isOutput = fd => fd === 1 || fd === 2;

/** @param {any[]} args The arguments of fs.write. */
function printRange([, data, offset, length]) {
  if (typeof data === 'string' || typeof offset !== 'number') return print(data);
  return print(data.subarray(offset, typeof length === 'number' ? offset + length : undefined));
}

function installOutput() {
  for (const [name, fd] of Object.entries({ stdout: 1, stderr: 2 })) {
    const stream = new Writable({
      write(data, _encoding, done) {
        print(data);
        done();
      },
    });
    replace(process, { [name]: Object.assign(stream, { fd }) });
  }
  wrap(fs, 'writeSync', (write, args) => isOutput(args[0]) ? printRange(args) : write(...args));
  wrap(fs, 'writeFileSync', (write, args) => isOutput(args[0]) ? void print(args[1]) : write(...args));
  wrap(fs, 'write', (write, args) => isOutput(args[0]) ? process.nextTick(args.at(-1), null, printRange(args), args[1]) : write(...args));
}

function exit(crashed = false) {
  if (state.alive && !exiting) {
    exiting = true;
    emit('exit', Number(process.exitCode ?? 0));
  }
  call({ op: 'exit', code: Number(process.exitCode ?? 0) & 0xff, crashed });
}

/** @param {string} frame A line of a stack trace. */
function inSource(frame) {
  return frame.replace(/((?:file:)?\/[^()]*):(\d+):(\d+)/, (position, script, line, column) => {
    const site = userSite(script, Number(line), Number(column));
    return site && (site.line !== Number(line) || !script.endsWith(site.file)) ? `${site.file}:${site.line}` : position;
  });
}

/**
 * Reports an uncaught exception briefly, and without the frames of Node.js,
 * which differ between versions.
 * @param {unknown} error
 */
function crash(error) {
  addons.checkFailure();
  const message = error instanceof Error ? `${error.name}: ${error.message}` : `Error: uncaught ${inspect(error)}`;
  const trace = error instanceof Error ? String(error.stack).split('\n') : [];
  const frames = trace.filter(line => /^(\s+at .*)?\/.*:\d+/.test(line) && !line.includes('node:') && !line.includes(__dirname));
  print(`${[...message.split('\n').slice(0, MAX_CRASH_LINES), ...frames.slice(0, 1).map(inSource)].join('\n')}\n`);
  process.exitCode = 1;
  exit(true);
}

/** @param {unknown} error A buffer that does not fit the limit that lockstep sets is no crash of the program. */
const isOutOfMemory = error => error instanceof Error && /^(Array buffer allocation failed|Failed to allocate memory)/.test(error.message);

/** @param {unknown[]} args The arguments of the uncaughtException event. */
function handleUncaught(args) {
  if (isOutOfMemory(args[0])) call({ op: 'exhausted', text: '2 GB' });
  try {
    if (state.alive && !emit('uncaughtException', ...args)) crash(args[0]);
  } catch (error) {
    exiting = true;
    crash(error);
  }
}

/**
 * Queues a signal for its handlers. One without any is left to the kernel, even in the middle of the work.
 * @param {number} number
 */
function receiveSignal(number = os.constants.signals.SIGTERM) {
  const name = Object.entries(os.constants.signals).find(([, known]) => known === number)?.[0] ?? '';
  if (process.listenerCount(name) > 0) signals.push([name, number]);
  else if (TERMINATING.includes(name)) call({ op: 'unhandled', code: number });
  else refuse(`the signal ${name || number} without a handler`);
}

const hasSignal = () => signals.length > 0;

function deliverSignal() {
  for (const [name, number] of signals.splice(0)) emit(name, name, number);
}

/** @param {() => void} onIdle Called whenever the real event loop has run dry. */
function install(onIdle) {
  installOutput();
  Reflect.deleteProperty(process, 'ppid'); // Node.js 20 ignores a new value for this native property.
  replace(os, { hostname: () => hostname });
  replace(binding('signal_wrap').Signal.prototype, { start: () => 0 });
  replace(process, {
    /** @type {(pid: number, signal: number) => number} */
    _kill(pid, signal) {
      // Shutdown handlers often end by raising the signal again.
      if (pid !== process.pid) refuse('a signal to another process');
      if (signal !== 0) receiveSignal(signal);
      return 0;
    },
    exit(code = process.exitCode) {
      process.exitCode = code;
      exit();
      throw new Error('the process has exited');
    },
    /** @type {typeof emit} */
    emit(event, ...args) {
      if (event === 'beforeExit') onIdle();
      else if (event === 'uncaughtException') handleUncaught(args);
      else return emit(event, ...args);
      return true;
    },
  });
}

/** @param {import('./channel.cjs').Start} start */
function reset(start) {
  hostname = start.name;
  replace(process, { pid: start.pid, ppid: start.pid === 1 ? 0 : 1 });
  exiting = false;
  signals = [];
  process.exitCode = undefined;
  process.argv = [process.execPath, start.file, ...start.args ?? []];
  process.execArgv = [];
  for (const name of Object.keys(process.env)) {
    if (name !== 'TZ') delete process.env[name];
  }
  for (const pair of start.env) {
    const equals = pair.indexOf('=');
    process.env[pair.slice(0, equals)] = pair.slice(equals + 1);
  }
}

module.exports = { install, reset, emit, exit, receiveSignal, hasSignal, deliverSignal };
