package leftover

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"time"
)

// An Orphan is a process that has lost its parent and was reparented to this process.
type Orphan struct {
	PID   int
	Since time.Time
	// Group and Name identify the program from which the orphan descends.
	Group, Name string
	Command     string
}

// maxCommand is the maximum length of Orphan.Command in bytes.
const maxCommand = 80

// Orphans returns the children of this process that descend from a program, except for the pids that known
// returns. Orphans whose environment is unreadable are not found.
func Orphans(known func() map[int]bool) (all []Orphan) {
	_, children := scanProcesses()
	// Call known after the scan, so that it includes every regular child that the scan saw.
	own := known()
	for _, pid := range children[os.Getpid()] {
		if own[pid] {
			continue
		}
		s, err := readStat(pid)
		o := Orphan{PID: pid, Since: startTime(s.StartTicks)}
		env := environ(pid)
		for variable := range bytes.SplitSeq(env, []byte{0}) {
			switch name, value, _ := strings.Cut(string(variable), "="); name {
			case "SUPERVISOR_PROCESS_NAME":
				o.Name = value
			case "SUPERVISOR_GROUP_NAME":
				o.Group = value
			}
		}
		if err != nil || o.Name == "" || o.Group == "" {
			continue
		}
		line, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
		o.Command = strings.ToValidUTF8(strings.TrimSpace(strings.ReplaceAll(string(line[:min(len(line), maxCommand)]),
			"\x00", " ")), "")
		all = append(all, o)
	}
	return all
}
