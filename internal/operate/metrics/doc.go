// Package metrics exposes the Prometheus metrics listed in docs/reference/api/metrics.md, using a private registry. Start
// reading at table.go, which defines the metrics, and collector.go.
//
// A scrape reads only state that the process manager and the cluster have already published, so it neither
// waits for nor delays a process or peer. Label values come from the configuration, the cluster and the host,
// never from clients. A series disappears with its object. This package counts only RPC calls; other counters
// belong to their components.
package metrics
