package api

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestAppNamesFailedRunOfJob(t *testing.T) {
	job := &cluster.ProgramView{Options: process.ReplicaOptions{IsJob: true}}
	job.Definition.ReplicatedProgram = &process.ReplicatedProgram{}
	for isExpected, want := range map[bool]string{true: "", false: "its last run has failed: exit status 2"} {
		info := &cluster.ProcessInfo{State: process.Exited, Expected: isExpected, How: "exit status 2"}
		if got := newAppReplica(job, cluster.ReplicaView{Info: info}).Reason; got != want {
			t.Errorf("expected exit %v: the reason is %q, want %q", isExpected, got, want)
		}
	}
}
