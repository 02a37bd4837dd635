package edit

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/state/history"
)

// Files is the result of ops.config_files. It lists the configuration files and their programs.
type Files struct {
	Files []File `xmlrpc:"files"`
	// Locked explains why the caller cannot add a program. It is "" if the caller can.
	Locked string `xmlrpc:"locked"`
	// Undo lists the changes that can be undone, newest first.
	Undo []Past `xmlrpc:"undo"`
}

// File is a configuration file with its programs.
type File struct {
	File string `xmlrpc:"file"`
	// Set names the configuration set that installed the file. It is "" for a local file of the node.
	Set string `xmlrpc:"set"`
	// Problem explains why the file cannot be read. It is "" if the file was read.
	Problem  string    `xmlrpc:"problem"`
	Programs []Program `xmlrpc:"programs"`
}

// Program gives the line at which the section of a program starts in its file.
type Program struct {
	Name string `xmlrpc:"name"`
	Line int    `xmlrpc:"line"`
}

// Past describes the last change of a program, which can be undone.
type Past struct {
	Program string `xmlrpc:"program"`
	// Action is "added", "changed" or "removed".
	Action string `xmlrpc:"action"`
	User   string `xmlrpc:"user"`
	Time   string `xmlrpc:"time"`
	// Version is the file version that the client must pass to ops.config_undo.
	Version string `xmlrpc:"version"`
}

// Section is the result of ops.config_section. It has the configuration text of one program.
type Section struct {
	// Parts has several elements if the section header occurs more than once.
	Parts []Part `xmlrpc:"parts"`
	// Locked explains why the caller cannot change the section. It is "" if the caller can.
	Locked string `xmlrpc:"locked"`
	// Version identifies the current content of the section's file. It is "" if Locked is set.
	Version string `xmlrpc:"version"`
	// Undo is a list of at most one element: the program's most recent change. The list is empty if there is no
	// change that can be undone.
	Undo []Past `xmlrpc:"undo"`
}

// Part is one occurrence of a section in a configuration file.
type Part struct {
	File string `xmlrpc:"file"`
	Line int    `xmlrpc:"line"`
	Text string `xmlrpc:"text"`
}

// Files reads the configuration files from disk and lists the programs in each.
func (e *Editor) Files(ctx context.Context) (*Files, error) {
	return withSlot(ctx, e.readers, func() (*Files, error) {
		all := &Files{Files: []File{}, Locked: e.lockReason(ctx), Undo: []Past{}}
		for _, s := range e.sources() {
			entry := File{File: s.path, Set: s.set, Programs: []Program{}}
			if _, w, err := readWritten(s.path); err != nil {
				entry.Problem = err.Error()
			} else {
				for _, s := range w.Sections {
					if name := config.ProgramOf(s.Name); name != "" {
						entry.Programs = append(entry.Programs, Program{Name: name, Line: s.From + 1})
					}
				}
			}
			all.Files = append(all.Files, entry)
		}
		all.Files = append(all.Files, e.appFiles()...)
		if all.Locked == "" {
			_, all.Locked = e.newFile("NAME")
			all.Undo = e.undoable(func(string) bool { return true })
		}
		return all, nil
	})
}

// Section reads the section of a program from disk. Secrets are masked unless the caller may edit the
// configuration of this node.
func (e *Editor) Section(ctx context.Context, program string) (*Section, error) {
	return withSlot(ctx, e.readers, func() (*Section, error) {
		s := &Section{Locked: e.lockReason(ctx), Undo: []Past{}}
		sections := e.findSections(program)
		if len(sections) == 0 {
			return e.appSection(ctx, program)
		}
		for _, p := range sections {
			text := p.written.Text(p.span)
			if s.Locked != "" {
				text = p.maskedText()
			}
			s.Parts = append(s.Parts, Part{File: p.path, Line: p.span.From + 1, Text: text})
		}
		s.Locked = cmp.Or(ownedBySet(sections), s.Locked, sectionLockReason(sections))
		if s.Locked == "" {
			s.Version, s.Undo = sections[0].version(), e.undoable(func(name string) bool { return name == program })
		}
		return s, nil
	})
}

// undoable returns the changes that can still be undone, because their files have not been modified since.
func (e *Editor) undoable(wanted func(program string) bool) []Past {
	all := []Past{}
	for _, ed := range slices.Backward(e.changes()) {
		if !wanted(ed.program) {
			continue
		}
		if now, err := readFile(ed.new.path); err == nil && now.version() == ed.new.version() {
			action := "changed"
			if ed.before == "" {
				action = "added"
			} else if ed.after == "" {
				action = "removed"
			}
			all = append(all, Past{
				Program: ed.program,
				Action:  action,
				User:    ed.user,
				Time:    history.FormatTime(ed.time),
				Version: now.version(),
			})
		}
	}
	return all
}

func (p occurrence) maskedText() string {
	return strings.Join(maskSection(p.span.Name, p.written.Lines[p.span.From:p.span.To]), "\n") + "\n"
}

// maskSection returns the lines of a section with possible secrets masked: the environment, credentials in URLs
// and commands, unknown options, and the text after "=" or ":" in comments.
func maskSection(section string, lines []ini.Line) (masked []string) {
	// indented is true if the current value contains a line that looks like an option that was indented by
	// mistake.
	indented := false
	for _, line := range lines {
		code, comment := line.Code, line.Comment
		if strings.TrimSpace(code) != "" {
			indented = line.Continues && (indented || secret.RedactIndented("\n"+code) != "\n"+code)
		}
		isSecret := indented || config.IsSecretOption(line.Key) || !config.IsOption(section, line.Key)
		switch {
		case line.Header || strings.TrimSpace(code) == "":
		case isSecret && (line.Continues || line.Key == ""):
			code = "    " + secret.Mask
			comment = ""
		case isSecret:
			// The comment is dropped too, because a password may contain a comment character.
			code = code[:strings.IndexAny(code, "=:")+1] + secret.Mask
			comment = ""
		case line.Continues:
			code = secret.RedactCommand(code)
		default:
			end := strings.IndexAny(code, "=:") + 1
			if line.Key == "ready_check" && strings.HasPrefix(strings.TrimSpace(code[end:]), "log:") {
				end += strings.IndexByte(code[end:], ':') + 1 // In "log:celery@host", log is not the name of a user.
			}
			code = code[:end] + redactValue(code[end:])
		}
		if at := strings.IndexAny(comment, "=:"); at >= 0 {
			comment = comment[:at+1] + secret.Mask
		}
		masked = append(masked, code+comment)
	}
	return masked
}

// redactValue masks the credentials in the value of an option. A value of several words may be a command line.
func redactValue(value string) string {
	if len(strings.Fields(value)) > 1 {
		return secret.RedactCommand(value)
	}
	return secret.RedactURLs(value)
}
