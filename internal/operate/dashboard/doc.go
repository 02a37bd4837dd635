// Package dashboard serves the web pages under /ui/ and their JSON API. From any node, the pages display and
// control the whole cluster.
//
// The package guarantees the following:
//
//   - Displayed data comes from published cluster Views and statistics messages. Pages, streams and snapshots
//     never query the node's event loop, and nothing blocks on a browser. A slow client must resynchronize.
//   - While no page is open, a new View costs only a comparison with the previous one, to maintain the
//     timeline.
//   - A user action runs as a background job that calls RPC methods, locally or on another node.
//     The request returns at once, and the job reports the result.
//   - Change events are numbered. A client that reconnects receives the events it missed, or a full snapshot.
//   - Static files are embedded and served individually. Pages may not load anything from other sites.
//
// Start reading at dashboard.go. The other files are grouped as follows:
//
//   - Routes and access control: pages.go, shell.go, api.go, confine.go, peers.go.
//   - API documents: model.go, logmodel.go, render.go.
//   - State tracking: standalone.go, history.go, sequence.go, timeline.go, stream.go.
//   - The differences between a cluster and a standalone daemon: topology.go.
//   - User actions: jobs.go, actions.go, bulk.go, forecast.go, outcome.go.
//   - Logs: logs.go, follow.go, search.go.
//   - Statistics: stats.go, samples.go, usage.go.
package dashboard
