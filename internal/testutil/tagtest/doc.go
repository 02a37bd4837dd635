// Package tagtest finds and kills the processes that a test started, directly or not. It recognizes them by a tag, an
// environment variable "NAME=value" that they inherit. A process that clears its environment is not found.
package tagtest
