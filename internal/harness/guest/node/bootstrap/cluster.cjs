// A worker of node:cluster that runs without its primary (cluster.go). It listens itself, and its messages reach nobody.
'use strict';

/** @param {() => void} reportMessage */
function install(reportMessage) {
  const id = process.env.LOCKSIM_CLUSTER_WORKER;
  if (id === undefined) return;
  delete process.env.LOCKSIM_CLUSTER_WORKER;
  process.env.NODE_UNIQUE_ID = id; // The module takes its role from this.
  /** @type {any} */
  const cluster = require('node:cluster');
  delete process.env.NODE_UNIQUE_ID;

  Object.assign(process, {
    connected: true,
    /** @param {any[]} args */
    send(...args) {
      if (args[0]?.cmd !== 'NODE_CLUSTER') reportMessage();
      if (typeof args.at(-1) === 'function') process.nextTick(args.at(-1), null);
      return true;
    },
    disconnect() {
      Object.assign(process, { connected: false });
      process.nextTick(() => process.emit('disconnect'));
    },
  });
  cluster.worker = new cluster.Worker({ id: Number(id), process, state: 'online' });
  /** @type {(server: any, query: any) => void} */
  cluster._getServer = (server, { address, port, addressType, backlog, fd, flags }) => {
    if (server._listen2) server._listen2(address, port, addressType, backlog, fd, flags);
  };
}

module.exports = { install };
