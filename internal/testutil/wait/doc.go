// Package wait lets a test wait for a condition that nothing signals, such as a line in a file or the state of another
// process. Tests inside a synctest bubble use synctest.Wait instead.
package wait
