// Package check implements "supvisors check", which validates a configuration and its rules files without starting
// anything. Start reading at [Main].
package check
