// Prints which comes first after a stall: an overdue timer, or a reply that has
// arrived meanwhile. The argument says where the event loop stalls.
const net = require('node:net');

const socket = net.connect(Number(process.env.REDIS_PORT), '127.0.0.1');
/** @type {string[]} */
const order = [];

/** @param {string} event */
function note(event) {
  if (order.push(event) < 2) return;
  console.log(`order: ${order}`);
  socket.destroy();
}

/** @param {string[]} words */
const send = (...words) => socket.write(`*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`);

function race() {
  socket.once('data', () => note('input'));
  send('BLPOP', 'nothing', '1');
  setTimeout(note, 1500, 'timer');
}

function stall() {
  race();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2500);
}

/** @type {Record<string, () => void>} */
const places = {
  input: stall,
  immediate: () => setImmediate(stall),
  timer: () => setTimeout(stall, 1),
  nowhere: race,
  pause: race,
};
socket.once('data', places[process.argv[2]]);
send('PING');
