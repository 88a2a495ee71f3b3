// Each route takes a lock of its own for one counter. Keys and responses have markup and wide characters.
const { once } = require('node:events');
const { createServer } = require('node:http');
const { connect } = require('node:net');

const markup = '</text></svg><u>"&amp;';
const counter = `${markup}:在庫の数を数える:${'long'.repeat(12)}`;
const release = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end";

async function redis(...words) {
  const socket = connect(6379, 'localhost');
  socket.write(`*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`);
  const [reply] = await once(socket, 'data');
  socket.end();
  return String(reply).split('\r\n');
}

createServer(async (request, response) => {
  if (request.method !== 'POST') return response.writeHead(404).end();
  const [lock, token] = [`lock:<u>${request.url}`, String(Math.random())];
  const [granted] = await redis('SET', lock, token, 'NX', 'PX', '10000');
  if (granted !== '+OK') return response.writeHead(409).end();
  const [, count] = await redis('GET', counter);
  await redis('SET', counter, String(Number(count) + 1));
  await redis('EVAL', release, '1', lock, token);
  return response.end(markup);
}).listen(3000);
