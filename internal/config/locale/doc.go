// Package locale gives the daemon and its children the same locale that Python would give to Supervisor.
// Start reading at Coerce.
package locale
