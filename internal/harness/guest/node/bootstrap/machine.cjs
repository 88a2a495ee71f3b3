// The machine as a process sees it: an idle container with an address of its own.
'use strict';
const { createHash } = require('node:crypto');
const os = require('node:os');
const { replace } = require('./internals.cjs');

/** @type {(address: string, mac: string) => os.NetworkInterfaceInfoIPv4[]} */
const describe = (address, mac) =>
  [{ address, netmask: '255.0.0.0', family: 'IPv4', mac, internal: address === '127.0.0.1', cidr: `${address}/8` }];

function networkInterfaces() {
  const bytes = [...createHash('sha256').update(os.hostname()).digest().subarray(0, 3)];
  const mac = [2, 0, 0, ...bytes].map(byte => byte.toString(16).padStart(2, '0')).join(':');
  return { lo: describe('127.0.0.1', '00:00:00:00:00:00'), eth0: describe(`10.${bytes.join('.')}`, mac) };
}

function install() {
  replace(os, { networkInterfaces, loadavg: () => [0, 0, 0] });
}

module.exports = { install };
