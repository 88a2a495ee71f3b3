// Stops a program that reaches outside the simulation. No catch block can hide that.
'use strict';
const { constants } = require('node:fs');
const vm = require('node:vm');
const { here } = require('./callers.cjs');
const { call, quit, state } = require('./channel.cjs');
const { binding, wrap } = require('./internals.cjs');

const WRITE_FLAGS = constants.O_WRONLY | constants.O_RDWR | constants.O_CREAT | constants.O_TRUNC;
const FILE_CHANGES = [
  'writeFileUtf8', 'mkdir', 'mkdtemp', 'rename', 'unlink', 'rmdir', 'rmSync', 'link', 'symlink', 'copyFile',
  'cpSyncCopyDir', 'cpSyncOverrideFile', 'chmod', 'fchmod', 'chown', 'fchown', 'lchown', 'utimes', 'futimes', 'lutimes',
];

/**
 * @param {string} what
 * @returns {never}
 */
function unsupported(what) {
  state.reusable = false;
  call({ op: 'unsupported', text: what, ...here().caller() });
  return quit(0);
}

/**
 * @param {string} what
 * @param {object} target
 * @param {string[]} methods
 */
function forbid(what, target, ...methods) {
  for (const name of methods) wrap(target, name, () => unsupported(what));
}

function guardFiles() {
  const files = binding('fs');
  /** @param {unknown} path */
  const refuse = path => unsupported(`write access to the file ${path}`);
  for (const name of FILE_CHANGES) wrap(files, name, (_original, [path]) => refuse(path));
  for (const name of ['open', 'openFileHandle', 'readFileUtf8']) {
    wrap(files, name, (open, args) => args[1] & WRITE_FLAGS ? refuse(args[0]) : open(...args));
  }
  forbid('a file watcher', binding('fs_event_wrap').FSEvent.prototype, 'start');
  forbid('a file watcher', files.StatWatcher.prototype, 'start');
  if (process.versions.sqlite) forbid('SQLite', binding('sqlite'), 'DatabaseSync');
}

function guardNetwork() {
  const resolver = binding('cares_wrap').ChannelWrap.prototype;
  forbid('a DNS query', resolver, ...Object.getOwnPropertyNames(resolver).filter(name => /^(query|getHost)/.test(name)));
  forbid('a DNS query', binding('cares_wrap'), 'getnameinfo');
  for (const { prototype } of [binding('tcp_wrap').TCP, binding('pipe_wrap').Pipe]) {
    forbid('a real socket', prototype, 'open');
  }
  forbid('TLS (turn it off for the test)', binding('tls_wrap'), 'wrap');
  forbid('HTTP/2', binding('http2').Http2Session.prototype, 'consume');
}

function install() {
  guardFiles();
  guardNetwork();
  forbid('a subprocess', binding('process_wrap').Process.prototype, 'spawn');
  forbid('a subprocess', binding('spawn_sync'), 'spawn');
  forbid('a subprocess', process, 'execve');
  forbid('a worker thread', binding('worker').Worker.prototype, 'startThread');
  wrap(process, 'dlopen', (_original, [, file]) => unsupported(`the native addon ${file}`));

  const context = 'a vm context (it has a real clock)';
  forbid(context, vm, 'createContext');
  // Node.js itself evaluates "this" to get pristine built-ins.
  wrap(vm, 'runInNewContext', (run, args) => args[0] === 'this' ? run(...args) : unsupported(context));
}

module.exports = { install, unsupported };
