// A service that passes its caller's credentials on, and releases its lock without checking the owner.
const crypto = require("node:crypto");
const http = require("node:http");
const net = require("node:net");

function redis(...words) {
  return new Promise((resolve, reject) => {
    const socket = net.connect(6379, "localhost").on("error", reject);
    socket.write(`*${words.length}\r\n` + words.map((word) => `$${word.length}\r\n${word}\r\n`).join(""));
    socket.once("data", (reply) => {
      socket.end();
      resolve(String(reply));
    });
  });
}

async function pay(request) {
  const token = request.headers.authorization.split(" ")[1];
  if ((await redis("SET", `lock:${token}`, crypto.randomUUID(), "NX", "PX", "2000")) !== "+OK\r\n") return 409;
  await redis("GET", `paid:${token}`);
  await redis("SET", `paid:${token}`, token);
  await redis("DEL", `lock:${token}`);
  return 200;
}

http
  .createServer(async (request, response) => {
    response.statusCode = await pay(request).catch(() => 503);
    response.end(request.url);
  })
  .listen(3000);
