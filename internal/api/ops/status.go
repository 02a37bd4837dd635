package ops

import (
	"github.com/supvisors/supvisors/internal/process"
)

// ProcessInfo is the result of supervisor.getProcessInfo. Times are in Unix seconds, and 0 means never.
type ProcessInfo struct {
	Name       string `xmlrpc:"name"`
	Group      string `xmlrpc:"group"`
	Start      int    `xmlrpc:"start"`
	Stop       int    `xmlrpc:"stop"`
	Now        int    `xmlrpc:"now"`
	State      int    `xmlrpc:"state"`
	StateName  string `xmlrpc:"statename"`
	SpawnErr   string `xmlrpc:"spawnerr"`
	ExitStatus int    `xmlrpc:"exitstatus"`
	// LogFile repeats StdoutLogFile for old clients.
	LogFile       string `xmlrpc:"logfile"`
	StdoutLogFile string `xmlrpc:"stdout_logfile"`
	StderrLogFile string `xmlrpc:"stderr_logfile"`
	PID           int    `xmlrpc:"pid"`
	Description   string `xmlrpc:"description"`
}

// Namespec returns the group and the name of the process.
func (i ProcessInfo) Namespec() process.Namespec {
	return process.Namespec{Group: i.Group, Process: i.Name}
}

// ProcessStatus describes one process in the result of ops.status. It extends ProcessInfo with resource usage
// and health.
type ProcessStatus struct {
	ProcessInfo
	Node string `xmlrpc:"node"`
	// CPU is the usage in percent of one processor.
	CPU float64 `xmlrpc:"cpu"`
	// Memory is in bytes. It is a float because XML-RPC integers end at 2 GB.
	Memory float64 `xmlrpc:"memory"`
	// Restarts counts the automatic restarts since the last requested start.
	Restarts int  `xmlrpc:"restarts"`
	Flapping bool `xmlrpc:"flapping"`
	// Problem describes the most serious problem of the process, or is "" if there is none.
	Problem string `xmlrpc:"problem"`
	// Protection lists the sandbox options that are in effect for the process.
	Protection []string `xmlrpc:"protection"`
	// Job is true if the process has a schedule.
	Job bool `xmlrpc:"job"`
}
