package config

// OmitsAutostartInSet reports whether the section of a program is in a configuration set and has no autostart option,
// not even an inherited one. The answer is not a part of the program's specs, so it changes no hash and no comparison.
func (c *Config) OmitsAutostartInSet(program string) bool { return c.omitsAutostartInSet[program] }

// listOmittedAutostarts returns the programs for which Config.OmitsAutostartInSet is true. It recognizes the sections
// of sets by their not being in the node's own files, because a restored configuration does not list its sets.
func (l *loader) listOmittedAutostarts(c *Config) map[string]bool {
	if !c.Supervisord.Fleet {
		return nil
	}
	isOwnFile := map[string]bool{c.pathAsRead(): true}
	for _, file := range c.Included {
		isOwnFile[file] = true
	}
	programs := map[string]bool{}
	for _, section := range l.doc.Sections() {
		program := ProgramOf(section)
		if program == "" || isOwnFile[l.doc.Header(section).File] {
			continue
		}
		if _, _, isSet := Lookup(l.doc, section, "autostart"); !isSet {
			programs[program] = true
		}
	}
	return programs
}
