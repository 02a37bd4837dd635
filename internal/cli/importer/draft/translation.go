package draft

// Translation is the state of one import. Each source adds its settings and programs to it.
type Translation struct {
	Settings Settings // settings of all files, in reading order
	Programs []*Program
	Edited   []string        // contents of the edited supervisord.conf files
	seen     map[string]bool // absolute paths of the files already imported
}

// NewTranslation returns an empty translation.
func NewTranslation() *Translation { return &Translation{seen: map[string]bool{}} }

// Finish completes the translation after all files are read. It names the sections, reports the settings that
// no translator has handled, and removes the options that the daemon rejects.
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

// NoteEmptyFile reports a file that yields no program, so that importing the wrong file does not look like a
// success. entry is the term that the file format uses for a program.
func (t *Translation) NoteEmptyFile(f Source, entry string) {
	s := &Setting{File: f.Path, Line: 1, Name: "file", Value: f.Path}
	s.LeaveOut("the file has no %s. Check the path", entry)
	t.Settings = append(t.Settings, s)
}
