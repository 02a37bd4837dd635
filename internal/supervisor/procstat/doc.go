// Package procstat parses /proc/PID/stat. It decodes only the fields that the daemon needs, because the file is read
// for every process of a host. Callers read the file themselves and pass its content to Parse.
package procstat
