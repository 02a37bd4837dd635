// Package costtest makes a benchmark fail when a hot path becomes more expensive. It counts allocations and
// system calls because, unlike durations, they do not depend on the machine. See [Guard].
package costtest
