// Simulated connections behind Node's TCP and pipe handles, which never get a socket.
'use strict';
const { call, state } = require('./channel.cjs');
const { binding, wrap } = require('./internals.cjs');
const lineage = require('./lineage.cjs');
const { Sender, writeMethods } = require('./writes.cjs');

/** @typedef {any} Handle A native handle or request. */

const FIRST_LOCAL_PORT = 40000;

const uv = binding('uv');
const streams = binding('stream_wrap');
const { TCP, constants } = binding('tcp_wrap');
const closeHandle = TCP.prototype.close;
const defer = setImmediate;

/** @type {Map<Handle, Connection>} */
const connections = new Map();
/** @type {Map<Handle, Listener>} The handles that are bound to an address. */
const listeners = new Map();
/** @type {Map<string, string>} The host name behind each address that was handed out. */
const hosts = new Map();
/** @type {WeakMap<Handle, Uint8Array>} The buffers of the sockets that have the onread option. */
const userBuffers = new WeakMap();
let lastId = 0;

class Connection extends Sender {
  id = ++lastId;
  reading = false;
  shutDown = false;
  /** The input that did not fit into the buffer of the onread option. */
  unread = new Uint8Array();

  /**
   * @param {Handle} handle
   * @param {string} address
   * @param {number} [port] Absent for a Unix socket.
   */
  constructor(handle, address, port) {
    super();
    this.handle = handle;
    this.peer = { address, port, family: address.includes(':') ? 'IPv6' : 'IPv4' };
    this.localPort = FIRST_LOCAL_PORT + this.id;
  }

  dial() {
    const { address, port } = this.peer;
    const host = hosts.get(address) ?? (address.includes(':') ? `[${address}]` : address);
    call({ op: 'dial', conn: this.id, text: port === undefined ? address : `${host}:${port}` });
    return this;
  }

  /** @param {Buffer} bytes */
  write(bytes) {
    const failure = this.send(bytes, (data, origin) => {
      const { error } = call({ op: 'write', conn: this.id, data: data.toString('base64'), ...origin.caller() });
      return error ? uv[`UV_${error}`] : 0;
    });
    if (failure) return failure;
    streams.streamBaseState[streams.kBytesWritten] = bytes.length;
    streams.streamBaseState[streams.kLastWriteWasAsync] = 0;
    return 0;
  }

  read() {
    if (!connections.has(this.handle) || !this.reading || this.unread.length > 0) return;
    const { data, error } = call({ op: 'read', conn: this.id });
    if (data) {
      const bytes = new Uint8Array(Buffer.from(data, 'base64'));
      state.handlingInput = true;
      this.awaitsReply = false;
      this.finishShutdown();
      if (userBuffers.has(this.handle)) this.fillUserBuffer(bytes);
      else this.deliver(bytes.length, bytes.buffer);
    } else if (error && error !== 'EAGAIN') {
      this.deliver(uv[`UV_${error}`]);
    }
  }

  /**
   * Delivers input piece by piece, until the program pauses the socket.
   * @param {Uint8Array} bytes
   */
  fillUserBuffer(bytes) {
    if (bytes.length > 0) this.unread = Buffer.concat([this.unread, bytes]);
    while (this.reading && this.unread.length > 0) {
      const buffer = /** @type {Uint8Array} */ (userBuffers.get(this.handle));
      const piece = this.unread.subarray(0, buffer.length);
      this.unread = this.unread.subarray(piece.length);
      buffer.set(piece);
      this.deliver(piece.length);
    }
  }

  resume() {
    this.reading = true;
    if (this.unread.length > 0) defer(() => this.fillUserBuffer(new Uint8Array()));
    return 0;
  }

  /** The simulation has no half-closed connections, so this hangs up for a server that has replied. */
  finishShutdown() {
    if (this.shutDown && !this.awaitsReply) defer(() => this.deliver(uv.UV_EOF));
  }

  /**
   * @param {number} lengthOrError
   * @param {ArrayBuffer} [buffer]
   */
  deliver(lengthOrError, buffer) {
    if (!connections.has(this.handle)) return;
    if (lengthOrError < 0) this.reading = false;
    streams.streamBaseState[streams.kReadBytesOrError] = lengthOrError;
    streams.streamBaseState[streams.kArrayBufferOffset] = 0;
    lineage.answering([...this.unobserved], () => {
      const nextBuffer = this.handle.onread(buffer);
      if (nextBuffer) userBuffers.set(this.handle, nextBuffer);
    });
  }
}

class Listener {
  id = ++lastId;
  reading = false;

  /**
   * @param {Handle} handle
   * @param {string} address
   * @param {number} [port] Absent for a Unix socket.
   */
  constructor(handle, address, port) {
    this.handle = handle;
    this.localPort = port || FIRST_LOCAL_PORT + this.id;
    this.address = port === undefined ? address : `:${this.localPort}`;
  }

  listen() {
    if (!this.reading) call({ op: 'listen', conn: this.id, text: this.address });
    this.reading = true;
    return 0;
  }

  read() {
    if (!listeners.has(this.handle)) return;
    const handle = new this.handle.constructor(constants.SOCKET);
    const connection = new Connection(handle, '127.0.0.1', FIRST_LOCAL_PORT + lastId);
    if (call({ op: 'accept', listener: this.id, conn: connection.id }).error) return closeHandle.call(handle);
    connection.localPort = this.localPort;
    connections.set(handle, connection);
    handle._consumed = true; // Otherwise the HTTP parser would read from the real handle.
    this.handle.onconnection(0, handle);
  }
}

/**
 * @param {Handle} request
 * @param {unknown[]} results
 */
function complete(request, ...results) {
  defer(() => request.oncomplete(0, ...results));
  return 0;
}

/** @param {string} name */
function resolve(name) {
  if (name === 'localhost') return '127.0.0.1';
  for (const [address, known] of hosts) {
    if (known === name) return address;
  }
  const address = `198.18.${hosts.size >> 8}.${hosts.size & 0xff}`;
  hosts.set(address, name);
  return address;
}

/** @type {(handle: Handle, data: Buffer) => number} */
const write = (handle, data) => connections.get(handle)?.write(data) ?? uv.UV_ENOTCONN;

/** @type {(target: object | undefined, values: object | undefined) => number} */
function update(target, values) {
  if (!target || !values) return uv.UV_ENOTCONN;
  Object.assign(target, values);
  return 0;
}

/** @type {Record<string, (handle: Handle, ...args: any[]) => number | void>} */
const streamMethods = {
  connect(handle, request, address, port) {
    listeners.delete(handle);
    connections.set(handle, new Connection(handle, address, port).dial());
    return complete(request, handle, request, true, true);
  },
  connect6: (...args) => streamMethods.connect(...args),
  bind(handle, address, port) {
    listeners.set(handle, new Listener(handle, address, port));
    return 0;
  },
  bind6: (...args) => streamMethods.bind(...args),
  ...writeMethods(write),
  useUserBuffer: (handle, buffer) => void userBuffers.set(handle, buffer),
  readStart: handle => connections.get(handle)?.resume() ?? uv.UV_ENOTCONN,
  readStop: handle => update(connections.get(handle), { reading: false }),
  shutdown(handle, request) {
    complete(request);
    update(connections.get(handle), { shutDown: true });
    connections.get(handle)?.finishShutdown();
    return 0;
  },
  close(handle, callback) {
    const [connection, listener] = [connections.get(handle), listeners.get(handle)];
    if (connection || listener?.reading) call({ op: 'close', conn: (connection ?? listener)?.id });
    connections.delete(handle);
    listeners.delete(handle);
    closeHandle.call(handle);
    if (callback) defer(callback);
  },
  reset: (...args) => streamMethods.close(...args),
  getpeername: (handle, out) => update(out, connections.get(handle)?.peer),
  getsockname(handle, out) {
    const port = (listeners.get(handle) ?? connections.get(handle))?.localPort ?? FIRST_LOCAL_PORT;
    return update(out, { address: '127.0.0.1', port, family: 'IPv4' });
  },
  listen: handle => listeners.get(handle)?.listen() ?? uv.UV_EINVAL,
  setNoDelay: () => 0,
  // The interval and the count are those of libuv, which leaves all to the system if there is no delay.
  setKeepAlive(handle, enable, delay, interval, count) {
    const timing = delay > 0 ? { TCP_KEEPIDLE: delay, TCP_KEEPINTVL: interval || 1, TCP_KEEPCNT: count || 10 } : {};
    const connection = connections.get(handle);
    if (connection) call({ op: 'setsockopt', conn: connection.id, options: { SO_KEEPALIVE: Number(Boolean(enable)), ...timing } });
    return 0;
  },
  setTypeOfService: () => 0,
};

/** Datagrams, which usually carry metrics, are discarded. */
function installUdp() {
  const udp = binding('udp_wrap').UDP.prototype;
  for (const name of ['bind', 'bind6', 'connect', 'connect6', 'recvStart']) wrap(udp, name, () => 0);
  wrap(udp, 'getsockname', (_original, [out], handle) => streamMethods.getsockname(handle, out));
  // A positive result is one more than the bytes that were sent at once.
  for (const name of ['send', 'send6']) wrap(udp, name, (_send, [, chunks]) => Buffer.concat(chunks).length + 1);
}

function install() {
  for (const { prototype } of [TCP, binding('pipe_wrap').Pipe]) {
    for (const [name, method] of Object.entries(streamMethods)) {
      wrap(prototype, name, (_original, args, handle) => method(handle, ...args));
    }
  }
  wrap(binding('cares_wrap'), 'getaddrinfo', (_original, [request, name]) => complete(request, [resolve(name)]));
  installUdp();
}

function reset() {
  for (const handle of [...connections.keys(), ...listeners.keys()]) closeHandle.call(handle);
  connections.clear();
  listeners.clear();
  hosts.clear();
  lastId = 0;
}

const readers = () => [...connections.values(), ...listeners.values()].filter(({ reading }) => reading);

/** Reports whether a socket keeps the process alive. */
const isActive = () => readers().some(({ handle }) => handle.hasRef());

module.exports = { install, reset, readers, isActive };
