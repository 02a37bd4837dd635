// Package procstat parses /proc/PID/stat. It decodes only the fields that the daemon needs, because the file is read
// for every process of a host. Callers read the file themselves and pass its content to Parse. The package also reads
// the ID of the boot, to which pids and start times refer.
package procstat
