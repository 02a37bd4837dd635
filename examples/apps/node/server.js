import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { WebSocketServer } from "ws";

const GOING_AWAY = 1001;
const version = readFileSync("dist/VERSION", "utf8");

const server = createServer((request, response) => {
  response.setHeader("Content-Type", "text/plain");
  const [path] = request.url.split("?");
  if (path === "/version") {
    response.end(version);
  } else if (path === "/echo" && request.method === "POST") {
    request.pipe(response);
  } else if (path === "/slow") {
    setTimeout(() => response.end(version), 4000);
  } else {
    response.writeHead(404).end();
  }
});

const sockets = new WebSocketServer({ server, path: "/ws" });
sockets.on("connection", (socket) => {
  socket.on("error", console.error);
  socket.on("message", (data, binary) => socket.send(data, { binary }));
  socket.send(version);
});

// The process exits once the open requests have finished.
process.on("SIGTERM", () => {
  server.close();
  for (const socket of sockets.clients) socket.close(GOING_AWAY);
});

server.listen(process.env.PORT ?? 3000, "127.0.0.1");
