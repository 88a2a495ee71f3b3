// The identity of a process, its output, its signals and its end.
'use strict';
const fs = require('node:fs');
const os = require('node:os');
const { Writable } = require('node:stream');
const { inspect } = require('node:util');
const { here } = require('./callers.cjs');
const { call, state } = require('./channel.cjs');
const { unsupported } = require('./guards.cjs');
const { binding, replace, wrap } = require('./internals.cjs');

const TERMINATED = 128 + os.constants.signals.SIGTERM;
const MAX_CRASH_LINES = 6;
/** Emits an event to the program's listeners. */
const emit = /** @type {(event: string, ...args: unknown[]) => boolean} */ (process.emit.bind(process));

let hostname = '';
let exiting = false;
let signalled = false;

/** @param {string | Uint8Array} text */
function print(text) {
  const data = Buffer.from(text);
  if (data.length > 0) call({ op: 'print', data: data.toString('base64'), ...here().caller() });
  return data.length;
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

/**
 * Reports an uncaught exception briefly, and without the frames of Node.js,
 * which differ between versions.
 * @param {unknown} error
 */
function crash(error) {
  const message = error instanceof Error ? `${error.name}: ${error.message}` : `Error: uncaught ${inspect(error)}`;
  const trace = error instanceof Error ? String(error.stack).split('\n') : [];
  const frames = trace.filter(line => /^(\s+at .*)?\/.*:\d+/.test(line) && !line.includes('node:') && !line.includes(__dirname));
  print(`${[...message.split('\n').slice(0, MAX_CRASH_LINES), ...frames.slice(0, 1)].join('\n')}\n`);
  process.exitCode = 1;
  exit(true);
}

/** @param {unknown[]} args The arguments of the uncaughtException event. */
function handleUncaught(args) {
  try {
    if (state.alive && !emit('uncaughtException', ...args)) crash(args[0]);
  } catch (error) {
    exiting = true;
    crash(error);
  }
}

/** Ends a process that has no handler for SIGTERM, even in the middle of its work. */
function receiveSignal() {
  signalled = process.listenerCount('SIGTERM') > 0;
  if (!signalled) call({ op: 'exit', code: TERMINATED });
}

const hasSignal = () => signalled;

function deliverSignal() {
  signalled = false;
  emit('SIGTERM', 'SIGTERM', os.constants.signals.SIGTERM);
}

/** @param {() => void} onIdle Called whenever the real event loop has run dry. */
function install(onIdle) {
  installOutput();
  replace(os, { hostname: () => hostname });
  replace(binding('signal_wrap').Signal.prototype, { start: () => 0 });
  replace(process, {
    pid: 1,
    ppid: 0,
    /** @type {(pid: number, signal: number) => number} */
    _kill(pid, signal) {
      // Shutdown handlers often end by raising the signal again.
      if (pid !== process.pid || signal !== os.constants.signals.SIGTERM) unsupported('process.kill');
      receiveSignal();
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
  exiting = signalled = false;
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
