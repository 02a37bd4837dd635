// Package events implements the event interface of Supvisors. It publishes cluster events over WebSocket
// (event_link = WS) or a ZeroMQ PUB socket (event_link = ZMQ) on a dedicated port (event_port).
//
// Start reading at hub.go. A Hub distributes each message, a header and a JSON object, to the clients that
// subscribed to the header. WebSocket and ZMQ are servers that accept clients and register their subscriptions.
// Several servers may share a Hub.
//
// The package guarantees the following:
//
//   - Publish never blocks on a client and is safe for concurrent use. Each client receives only the messages
//     that it subscribed to, in the order of publication.
//   - A message is encoded at most once per wire format, and not at all without subscribers. Hub.Wants costs
//     one atomic read and Hub.Demand signals each change, so that publishers can skip unnecessary work.
//   - Each client has a queue of 1,000 messages, ZeroMQ's high water mark. A full queue affects only that
//     client.
//     A ZeroMQ client loses messages, as with any PUB socket, and their number is logged. A WebSocket client
//     receives its queue and is then closed with 1013 (try again later), so it never sees a gap. It could not
//     detect one, because Supvisors' own buffers are unbounded.
//   - A write that blocks for 30 seconds disconnects the client. WebSocket clients are pinged every 20 seconds
//     and must respond within 20 seconds, as with Python's websockets. Dead ZeroMQ clients are detected by the
//     time to live of their PING, if they send one, and by TCP keepalive.
//   - Client input cannot crash a server or block another client, and only subscriptions are stored. A server
//     accepts 1,000 clients. The WebSocket server responds to the next 100 with 503; all others are closed at once.
//     A handshake may take 10 seconds. Each warning that clients can trigger is logged at most once a minute.
//   - When the context of Serve is done, clients receive their queued messages and are closed (WebSocket:
//     1001,
//     going away). Serve returns when all have disconnected, after little more than a second at most.
//
// The package never identifies clients, interprets a body, stores messages for future clients, or retries a
// delivery.
package events
