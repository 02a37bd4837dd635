package procstat

import (
	"bytes"
	"fmt"
	"strconv"
)

// TicksPerSecond is the unit of the times in /proc/PID/stat (USER_HZ).
const TicksPerSecond = 100

// These are the field numbers of /proc/PID/stat, as listed in proc(5).
const (
	fieldName        = 2
	fieldState       = 3
	fieldParent      = 4
	fieldGroup       = 5
	fieldFlags       = 9
	fieldUser        = 14
	fieldSystem      = 15
	fieldChildUser   = 16
	fieldChildSystem = 17
	fieldThreads     = 20
	fieldStartTime   = 22
	fieldResident    = 24
	fieldStartCode   = 26

	lastField = fieldStartCode
)

// flagKernelThread is the kernel's process flag PF_KTHREAD.
const flagKernelThread = 0x00200000

// Stat describes a process.
type Stat struct {
	// IsZombie reports that all threads of the process have exited, but it is still listed in /proc.
	IsZombie bool
	// HasMainThreadExited is what ps shows as a zombie. Other threads may still hold the files and ports of the
	// process, for example while the last of them frees its memory.
	HasMainThreadExited bool
	// IsStopped reports that a signal or a debugger has stopped the process.
	IsStopped      bool
	IsKernelThread bool
	// Parent is the pid of the parent process.
	Parent int
	// Group is the ID of the process group.
	Group   int
	Threads int
	// StartTicks is the start time of the process in clock ticks since boot.
	StartTicks uint64
	// CPUTicks is the user and system time of the process itself.
	CPUTicks int64
	// ChildCPUTicks is the user and system time of the children that the process has reaped.
	ChildCPUTicks int64
	ResidentPages int64
	// CodeAddress is the start address of the program text. An exec changes it, and it is 0 during an exec.
	CodeAddress uint64
}

// Parse parses the content of /proc/PID/stat. It fails if fields are missing or the start time is not a number. Other
// malformed numbers are not reported.
func Parse(data []byte) (Stat, error) {
	// The command name may contain spaces and parentheses, so the fields are counted from the last parenthesis.
	afterName := data[bytes.LastIndexByte(data, ')')+1:]
	var fields [lastField + 1][]byte
	count := fieldName
	for field := range bytes.FieldsSeq(afterName) {
		count++
		fields[count] = field
		if count == lastField {
			break
		}
	}
	if count < lastField {
		return Stat{}, fmt.Errorf("/proc/PID/stat has only %d fields", count)
	}
	startTicks, err := strconv.ParseUint(string(fields[fieldStartTime]), 10, 64)
	if err != nil {
		return Stat{}, err
	}
	state := fields[fieldState][0]
	threads := int(parseInt(fields[fieldThreads]))
	hasMainThreadExited := state == 'Z' || state == 'X'
	return Stat{
		IsZombie:            hasMainThreadExited && threads <= 1,
		HasMainThreadExited: hasMainThreadExited,
		IsStopped:           state == 'T' || state == 't',
		IsKernelThread:      parseUint(fields[fieldFlags])&flagKernelThread != 0,
		Parent:              int(parseInt(fields[fieldParent])),
		Group:               int(parseInt(fields[fieldGroup])),
		Threads:             threads,
		StartTicks:          startTicks,
		CPUTicks:            parseInt(fields[fieldUser]) + parseInt(fields[fieldSystem]),
		ChildCPUTicks:       parseInt(fields[fieldChildUser]) + parseInt(fields[fieldChildSystem]),
		ResidentPages:       parseInt(fields[fieldResident]),
		CodeAddress:         parseUint(fields[fieldStartCode]),
	}, nil
}

func parseInt(field []byte) int64 {
	n, _ := strconv.ParseInt(string(field), 10, 64)
	return n
}

func parseUint(field []byte) uint64 {
	n, _ := strconv.ParseUint(string(field), 10, 64)
	return n
}
