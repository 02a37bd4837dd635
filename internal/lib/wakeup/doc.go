// Package wakeup has the two ways in which a background loop is woken: by another goroutine, and after a pause.
package wakeup
