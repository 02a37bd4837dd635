// Package webproxy serves the dashboard of a cluster to one browser, on a loopback port. Start reading at [Proxy].
package webproxy
