// Package draft has what all sources of an import share: the settings of their files with the result for each, the
// programs that these become, and the quoting and rendering of the output.
package draft

// Translation is the state of one import. Each source adds its settings and programs to it.
type Translation struct {
	Settings Settings // of all files, in the order of reading
	Programs []*Program
	Edited   []string        // the texts of supervisord.conf files
	seen     map[string]bool // absolute paths
}

// NewTranslation returns an empty translation.
func NewTranslation() *Translation { return &Translation{seen: map[string]bool{}} }

// Finish completes the translation after all files are read. It names the sections, reports the settings that no
// source has judged, and removes the options that the daemon refuses.
func (t *Translation) Finish() error {
	t.assignNames()
	t.resolveDependencies()
	for _, s := range t.Settings {
		if s.Result == Unjudged {
			s.LeaveOut("no option has this effect. Check whether the program needs it")
		}
	}
	return t.removeRefused()
}

// FirstVisit records a path, and reports whether it is new. A file that is named twice is imported once.
func (t *Translation) FirstVisit(path string) bool {
	first := !t.seen[Absolute(path)]
	t.seen[Absolute(path)] = true
	return first
}

// NoteEmptyFile reports a file that yields no program, so that an import of the wrong file does not pass for a success.
// The entry is the source's word for a program.
func (t *Translation) NoteEmptyFile(f Source, entry string) {
	s := &Setting{File: f.Path, Line: 1, Name: "file", Value: f.Path}
	s.LeaveOut("the file has no %s. Check the path", entry)
	t.Settings = append(t.Settings, s)
}
