package edit

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/secret"
	"github.com/supvisors/supvisors/rpc"
)

// Files is the answer of ops.config_files.
type Files struct {
	Files  []File `xmlrpc:"files"`
	Locked string `xmlrpc:"locked"` // why the caller cannot add a program; "" if the caller can
	Undo   []Past `xmlrpc:"undo"`   // newest first
}

// File is a configuration file with its programs.
type File struct {
	File     string    `xmlrpc:"file"`
	Set      string    `xmlrpc:"set"`     // that has brought it; "" for a file of the node
	Problem  string    `xmlrpc:"problem"` // why it cannot be read
	Programs []Program `xmlrpc:"programs"`
}

// Program is the place of a program in its file.
type Program struct {
	Name string `xmlrpc:"name"`
	Line int    `xmlrpc:"line"`
}

// Past is the last change of a program.
type Past struct {
	Program string `xmlrpc:"program"`
	Action  string `xmlrpc:"action"` // added, changed or removed
	User    string `xmlrpc:"user"`
	Time    string `xmlrpc:"time"`
	Version string `xmlrpc:"version"` // for ops.config_undo
}

// Section is the answer of ops.config_section.
type Section struct {
	Parts   []Part `xmlrpc:"parts"`   // several if the header is repeated
	Locked  string `xmlrpc:"locked"`  // why the caller cannot change it; "" if the caller can
	Version string `xmlrpc:"version"` // of its file; "" if it is locked
	Undo    []Past `xmlrpc:"undo"`    // one at most
}

// Part is the text of a section in one place.
type Part struct {
	File string `xmlrpc:"file"`
	Line int    `xmlrpc:"line"`
	Text string `xmlrpc:"text"`
}

// Files lists the files of the configuration as they are on the disk.
func (e *Editor) Files(ctx context.Context) (*Files, error) {
	return inTurn(ctx, e.readers, func() (*Files, error) {
		all := &Files{Files: []File{}, Locked: e.lockedFor(ctx), Undo: []Past{}}
		for _, s := range e.sources() {
			shown := File{File: s.path, Set: s.set, Programs: []Program{}}
			if _, w, err := readWritten(s.path); err != nil {
				shown.Problem = err.Error()
			} else {
				for _, s := range w.Sections {
					if name := config.ProgramOf(s.Name); name != "" {
						shown.Programs = append(shown.Programs, Program{Name: name, Line: s.From + 1})
					}
				}
			}
			all.Files = append(all.Files, shown)
		}
		if all.Locked == "" {
			_, all.Locked = e.newFile("NAME")
			all.Undo = e.undoable(func(string) bool { return true })
		}
		return all, nil
	})
}

// Section returns the section of a program as it is on the disk. Only a caller that may edit on this node sees its secrets.
func (e *Editor) Section(ctx context.Context, program string) (*Section, error) {
	return inTurn(ctx, e.readers, func() (*Section, error) {
		s := &Section{Locked: e.lockedFor(ctx), Undo: []Past{}}
		places := e.find(program)
		if len(places) == 0 {
			return nil, rpc.NewFault(rpc.BadName, "no configuration file of up to 1 MB has the program "+program)
		}
		for _, p := range places {
			text := p.written.Text(p.span)
			if s.Locked != "" {
				text = p.masked()
			}
			s.Parts = append(s.Parts, Part{File: p.path, Line: p.span.From + 1, Text: text})
		}
		s.Locked = cmp.Or(ownedBySet(places), s.Locked, locked(places))
		if s.Locked == "" {
			s.Version, s.Undo = places[0].version(), e.undoable(func(name string) bool { return name == program })
		}
		return s, nil
	})
}

// undoable returns the changes after which their files have not changed again.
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
				Time:    history.At(ed.time),
				Version: now.version(),
			})
		}
	}
	return all
}

// masked returns the text without what may be a secret: the environment, credentials in addresses and commands,
// and options that are unknown or commented out.
func (p place) masked() string {
	var b strings.Builder
	indented := false // The current value has a line that is an option, indented by mistake.
	for _, line := range p.written.Lines[p.span.From:p.span.To] {
		code, comment := line.Code, line.Comment
		if strings.TrimSpace(code) != "" {
			indented = line.Continues && (indented || secret.RedactIndented("\n"+code) != "\n"+code)
		}
		isSecret := indented || config.IsSecretOption(line.Key) || !config.IsOption(p.span.Name, line.Key)
		switch {
		case line.Header || strings.TrimSpace(code) == "":
		case isSecret && (line.Continues || line.Key == ""):
			code = "    " + secret.Mask
			comment = ""
		case isSecret: // a comment sign may have cut a password in two
			code = code[:strings.IndexAny(code, "=:")+1] + secret.Mask
			comment = ""
		case line.Continues:
			code = secret.RedactCommand(code)
		default:
			end := strings.IndexAny(code, "=:") + 1
			code = code[:end] + redactValue(code[end:])
		}
		if at := strings.IndexByte(comment, '='); at >= 0 {
			comment = comment[:at+1] + secret.Mask
		}
		b.WriteString(code + secret.RedactURLs(comment) + "\n")
	}
	return b.String()
}

// redactValue masks the credentials in the value of an option. A value of several words may be a command line.
func redactValue(value string) string {
	if len(strings.Fields(value)) > 1 {
		return secret.RedactCommand(value)
	}
	return secret.RedactURLs(value)
}
