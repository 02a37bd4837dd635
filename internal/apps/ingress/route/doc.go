// Package route has the data that the daemon and its ingress exchange. The daemon sends a [Table], and the ingress
// reports [Counts].
//
// Both travel as JSON. An ingress can outlive the daemon that started it and meet a newer one, so fields may be
// added, but not renamed or given another meaning.
package route
