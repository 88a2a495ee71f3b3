// The writes to a socket, split by the calls that they come from.
'use strict';
const { attribute } = require('./queues.cjs');

/** @typedef {any} Handle A native handle or request. */

/** The sending side of a connection. */
class Sender {
  awaitsReply = false;
  /** @type {number[]} The steps that input is taken to answer, because no observer links them to their tasks. */
  unobserved = [];

  /**
   * Returns the first error of write, or 0.
   * @param {Buffer} bytes
   * @param {(data: Buffer, origin: import('./queues.cjs').Origin) => number} write
   */
  send(bytes, write) {
    for (const { data, origin, observed } of attribute(bytes)) {
      if (!this.awaitsReply) this.unobserved = [];
      if (!observed) this.unobserved.push(origin.step);
      this.awaitsReply = true;
      const error = write(data, origin);
      if (error) return error;
    }
    return 0;
  }
}

/**
 * Returns all the methods with which Node.js writes to a handle, in terms of one.
 * @param {(handle: Handle, data: Buffer, request: Handle) => number} write
 * @returns {Record<string, (handle: Handle, ...args: any[]) => number>}
 */
const writeMethods = write => ({
  writeBuffer: (handle, request, data) => write(handle, Buffer.from(data), request),
  writeUtf8String: (handle, request, text) => write(handle, Buffer.from(text), request),
  writeLatin1String: (handle, request, text) => write(handle, Buffer.from(text, 'latin1'), request),
  writeAsciiString: (handle, request, text) => write(handle, Buffer.from(text, 'ascii'), request),
  writeUcs2String: (handle, request, text) => write(handle, Buffer.from(text, 'ucs2'), request),
  writev(handle, request, chunks, allBuffers) {
    if (allBuffers) return write(handle, Buffer.concat(chunks), request);
    const buffers = [];
    for (let i = 0; i < chunks.length; i += 2) buffers.push(Buffer.from(chunks[i], chunks[i + 1]));
    return write(handle, Buffer.concat(buffers), request);
  },
});

module.exports = { Sender, writeMethods };
