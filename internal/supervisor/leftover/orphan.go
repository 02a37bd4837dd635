package leftover

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"time"
)

// Orphan is a process that has lost its parent, and that this process has taken in.
type Orphan struct {
	PID         int
	Since       time.Time
	Group, Name string // of the program that it comes from
	Command     string
}

// maxCommand bounds what is told of a command line, in bytes.
const maxCommand = 80

// Orphans returns the children of this process that come from a program, except for those that known returns. An orphan that hides its environment is not
// found.
func Orphans(known func() map[int]bool) (all []Orphan) {
	_, children := family()
	own := known() // after the look: whoever was seen is known by now
	for _, pid := range children[os.Getpid()] {
		if own[pid] {
			continue
		}
		s, err := readStat(pid)
		o := Orphan{PID: pid, Since: since(s.started)}
		env := environ(pid) // without it, there is no name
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
