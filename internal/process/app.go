package process

import (
	"path/filepath"
	"slices"
)

// ReleaseVariable is the environment variable that holds the version of an app or a release.
const ReleaseVariable = "SUPERVISOR_RELEASE"

// SafeModesFile marks the path of an app in which the daemon protects new logs, data and config files from other
// users. The paths that earlier releases have set up lack it, and keep their modes.
const SafeModesFile = ".safe-modes"

// App identifies the version of an app that a process, a template or a notification belongs to. It is zero outside
// an app.
type App struct {
	Name    string `json:"name"`
	Version int    `json:"version"`
	// Folder holds the files of the version.
	Folder string `json:"folder"`
	// UID is the app's user, with whose rights the daemon reads the app's files. It is -1 for the daemon's own user.
	UID int `json:"uid"`
	// SectionSum is set only for a program with restart_on_deploy=false. It is a hash of the program's configuration
	// that does not depend on the version.
	SectionSum string `json:"section_sum,omitempty"`
	// Withheld names the variables of the daemon's environment that the version does not inherit. It is neither hashed
	// nor compared, so it takes effect when a process starts for another reason.
	Withheld []string `json:"withheld,omitempty"`
}

// Path returns the path of the app. Folder is the subfolder releases/N of this path.
func (a App) Path() string { return filepath.Dir(filepath.Dir(a.Folder)) }

// IsInApp reports whether the process belongs to an app.
func (s *Spec) IsInApp() bool { return s.App.Name != "" }

// SecretsName returns the name under which the cluster stores the secrets for the process. It is the name of the group,
// except for the event listeners of an app.
func (s *Spec) SecretsName() string {
	if s.IsInApp() {
		return s.App.Name
	}
	return s.Group
}

// QualifiedProgram returns a name of the program that is unique on a node: APP:PROGRAM in an app, and otherwise the
// name of the section.
func (s *Spec) QualifiedProgram() string {
	if s.IsInApp() {
		return s.App.Name + ":" + s.Program
	}
	return s.Program
}

// SurvivesDeploy reports whether restart_on_deploy=false keeps a process running when next replaces its spec. The
// sockets and watched files of a process are set up only once, so they must stay the same.
func (s *Spec) SurvivesDeploy(next *Spec) bool {
	return s.App.SectionSum != "" && s.App.SectionSum == next.App.SectionSum && s.App.Version != next.App.Version &&
		slices.Equal(s.Sockets, next.Sockets) && slices.Equal(s.OnChange, next.OnChange)
}

// QualifiedProgram is like [Spec.QualifiedProgram].
func (p *ReplicatedProgram) QualifiedProgram() string { return QualifyProgram(p.Name(), p.Version) }

// QualifyProgram returns the qualified name of a program with replicas. version is 0 outside an app.
func QualifyProgram(program Namespec, version int) string {
	if version != 0 {
		return program.Group + ":" + program.Process
	}
	return program.Process
}

// AppDefaults says which defaults of an app apply to a process, because its file does not set the respective option.
type AppDefaults struct {
	// StopsTree stops the descendants of the child when it exits. See [Machine.PlanTreeStop].
	StopsTree bool `json:"stops_tree,omitempty"`
	// HasLongStopWait is true if StopWaitSecs holds the default of an app.
	HasLongStopWait bool `json:"long_stop_wait,omitempty"`
	// RetriesFatal starts a FATAL process again after a growing delay.
	RetriesFatal bool `json:"retries_fatal,omitempty"`
}
