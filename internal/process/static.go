package process

// Static holds the options of a replica that serves a folder instead of running a command.
type Static struct {
	// Folder is an absolute path in the version's folder, or in the shared folder of the app.
	Folder string `json:"folder"`
	// Fallback is the page for paths without a file, relative to Folder. It may be empty.
	Fallback string `json:"fallback,omitempty"`
}

// IsStatic reports whether the process serves a folder, at Replica.Port. Its Command is then empty.
func (s *Spec) IsStatic() bool { return s.Static.Folder != "" }
