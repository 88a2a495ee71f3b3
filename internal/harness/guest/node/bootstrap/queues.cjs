// Client libraries queue commands and write them later, in batches, or again
// after a reconnect. These observers carry each command's origin across the
// queue. They do not change what a library does.
'use strict';
const { subscribe } = require('node:diagnostics_channel');
const { existsSync, readFileSync } = require('node:fs');
const { Socket } = require('node:net');
const { here, isImposed, within } = require('./callers.cjs');
const { wrap } = require('./internals.cjs');

/** @typedef {ReturnType<typeof here>} Origin */
/**
 * @typedef {object} Part
 * @property {Buffer} data
 * @property {Origin} origin
 * @property {boolean} observed Whether origin is where the command was issued, and not just where it was written.
 */

/** @type {WeakMap<object, Origin>} */
const origins = new WeakMap();
/** @type {Part[]} The commands that are encoded and not yet written. */
const expected = [];

/** @param {object} command */
function noteIssued(command) {
  if (!origins.has(command)) origins.set(command, here());
}

/**
 * @param {Origin | undefined} origin
 * @param {(string | Uint8Array)[]} chunks
 */
function expect(origin, chunks) {
  const data = Buffer.concat(chunks.map(chunk => Buffer.from(chunk)));
  if (data.length > 0) expected.push(origin ? { data, origin, observed: true } : writtenHere(data));
}

/** @type {(data: Buffer) => Part} */
const writtenHere = data => ({ data, origin: here(), observed: isImposed() });

/**
 * Splits the bytes of one write by their origins.
 * @param {Buffer} data
 * @returns {Generator<Part>}
 */
function* attribute(data) {
  while (data.length > 0) {
    const index = expected.findIndex(part => part.data.equals(data.subarray(0, part.data.length)));
    const part = index < 0 ? writtenHere(data) : expected.splice(index, 1)[0];
    yield part;
    data = data.subarray(part.data.length);
  }
}

/** Forgets the commands that never reached a socket. */
function reset() {
  expected.length = 0;
}

/** @type {Record<string, (module: {exports: any}) => void>} */
const observers = {
  'ioredis/built/Command.js': observeIoredis,
  'ioredis/built/command.js': observeIoredis,
  'iovalkey/built/Command.js': observeIoredis,
  '@redis/client/dist/lib/RESP/encoder.js': observeRedisEncoder,
  '@redis/client/dist/lib/client/RESP2/encoder.js': observeRedisEncoder,
  '@redis/client/dist/lib/client/commands-queue.js'({ exports }) {
    wrap(exports.default?.prototype, 'addCommand', (addCommand, args) => {
      origins.set(args[0], here());
      return addCommand(...args);
    });
  },
  '@redis/client/dist/lib/client/linked-list.js'({ exports }) {
    // Transactions and pipelines enter the queue without addCommand.
    for (const name of ['push', 'unshift']) {
      wrap(exports.DoublyLinkedList?.prototype, name, (add, [command]) => {
        if (command?.args) noteIssued(command.args);
        return add(command);
      });
    }
  },
  'pg/lib/query.js'(module) {
    module.exports = class Query extends module.exports {
      #origin = here();

      /** @param {unknown} connection */
      submit(connection) {
        return within(this.#origin, () => super.submit(connection));
      }
    };
  },
  'mysql2/lib/base/connection.js': observeMysqlConnection,
  'mysql2/lib/connection.js': observeMysqlConnection,
  'mysql2/lib/base/pool.js': observeMysqlPool,
  'mysql2/lib/pool.js': observeMysqlPool,
  'pg-pool/index.js': ({ exports }) => observePool(exports.prototype, 'connect', ['query']),
};

/**
 * Attributes a pool's own queries to their callers, although they first wait for a connection.
 * @param {object} pool
 * @param {string} connect
 * @param {string[]} queries
 */
function observePool(pool, connect, queries) {
  let querying = false;
  for (const name of queries) {
    wrap(pool, name, (query, args) => {
      querying = true;
      try {
        return query(...args);
      } finally {
        querying = false;
      }
    });
  }
  wrap(pool, connect, (original, [callback]) => {
    if (!querying) return original(callback);
    const origin = here();
    return original((/** @type {unknown[]} */ ...results) => within(origin, () => callback(...results)));
  });
}

/** @param {{exports: any}} module */
function observeMysqlPool({ exports: { prototype } }) {
  if (Object.hasOwn(prototype, 'getConnection')) observePool(prototype, 'getConnection', ['query', 'execute']);
}

/** @param {{exports: any}} module */
function observeMysqlConnection({ exports: { prototype } }) {
  if (!Object.hasOwn(prototype, 'addCommand')) return; // Later versions have it in a base class.
  wrap(prototype, 'addCommand', (addCommand, [command]) => {
    const origin = here();
    wrap(command, 'start', (start, args) => within(origin, () => start(...args)));
    return addCommand(command);
  });
}

/** @param {{exports: any}} module */
function observeIoredis({ exports }) {
  wrap(exports.default?.prototype, 'initPromise', (initPromise, args, command) => {
    noteIssued(command);
    return initPromise(...args);
  });
  wrap(exports.default?.prototype, 'toWritable', (toWritable, args, command) => {
    const encoded = toWritable(...args);
    expect(origins.get(command), [encoded]);
    return encoded;
  });
}

/** @param {{exports: any}} module */
function observeRedisEncoder({ exports }) {
  wrap(exports, 'default', (encode, args) => {
    const chunks = encode(...args);
    if (Array.isArray(chunks)) expect(origins.get(args[0]), chunks);
    return chunks;
  });
}

const observedPaths = Object.keys(observers);
/** @type {Map<string, string>} */
const packageNames = new Map();

/** @param {string} folder It has another name if the package is installed under an alias. */
function packageName(folder) {
  const manifest = `${folder}/package.json`;
  if (!packageNames.has(folder)) packageNames.set(folder, existsSync(manifest) ? JSON.parse(readFileSync(manifest, 'utf8')).name : '');
  return packageNames.get(folder);
}

/**
 * Adds an observer to a module that has just been evaluated, if there is one for it.
 * @param {{exports: unknown}} module
 * @param {string} file
 */
function observe(module, file) {
  const [, folder, rest] = /^(.*\/node_modules\/(?:@[^/]+\/)?[^/]+)(\/.*)/.exec(file) ?? [];
  if (folder && observedPaths.some(path => path.endsWith(rest))) observers[packageName(folder) + rest]?.(module);
}

function install() {
  subscribe('undici:request:create', (/** @type {any} */ { request }) => noteIssued(request));
  subscribe('undici:client:sendHeaders', (/** @type {any} */ { request, headers }) => expect(origins.get(request), [headers]));
  wrap(Socket.prototype, '_write', (write, args, socket) => {
    if (socket.connecting) expect(undefined, [args[0]]);
    return write(...args);
  });
}

module.exports = { install, reset, observe, attribute };
