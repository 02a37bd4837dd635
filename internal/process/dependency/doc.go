// Package dependency computes the order in which processes start and stop (depends_on, restart_with). It performs no
// I/O: a [Graph] is built from process specs, and its callers supply the current process states. [Waves] orders
// stops that span several calls or nodes.
package dependency
