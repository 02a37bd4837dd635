package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestInfosHideIndentedOptions(t *testing.T) {
	const value = "/srv/app\nenvironment=A=hunter2,\nB=hunter2"
	config := ConfigInfo{Command: value, Directory: value, StdoutLogFile: value, StderrLogFile: value, ServerURL: value}
	config.redact()
	info := newProcessInfo(&process.Info{StdoutLog: value, StderrLog: value}, time.Now())
	if got := fmt.Sprintf("%+v %+v", config, info); strings.Contains(got, "hunter2") {
		t.Errorf("got %q, want no secret", got)
	}
}
