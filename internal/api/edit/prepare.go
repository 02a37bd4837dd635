package edit

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// edit is a prepared change of one configuration file. It holds the old and the new file, so that the change
// can be undone.
type edit struct {
	program  string
	old, new file
	// before and after are the old and the new text of the section. An empty text means that the section does
	// not exist.
	before, after string
	line          int
	user          string
	time          time.Time
}

func invalidParams(format string, args ...any) error {
	return rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf(format, args...))
}

// prepare checks the caller's permission and computes the new content of the file, without writing it.
func (e *Editor) prepare(ctx context.Context, c Change) (ed *edit, err error) {
	if reason := e.lockReason(ctx); reason != "" {
		return nil, rpc.NewFault(rpc.Forbidden, reason)
	}
	switch c.Action {
	case Write:
		if err = checkText(c); err == nil {
			ed, err = e.replace(c, strings.TrimSpace(c.Text)+"\n")
		}
	case Remove:
		ed, err = e.replace(c, "")
	case Undo:
		ed, err = e.undo(c)
	default:
		err = invalidParams("the action must be %s, %s or %s", Write, Remove, Undo)
	}
	if err != nil {
		return nil, err
	}
	ed.program, ed.user, ed.time = c.Program, caller.From(ctx).User, time.Now()
	return ed, nil
}

// checkText returns an error unless c.Text is valid text that consists of exactly one section, for the program
// c.Program.
func checkText(c Change) error {
	control := func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\r\n", r) || r == '\ufeff' }
	if len(c.Text) > maxText || !utf8.ValidString(c.Text) || strings.ContainsFunc(c.Text, control) {
		return invalidParams("the text must be UTF-8 without control characters, and %d kB at most", maxText>>10)
	}
	w, err := ini.ReadWritten([]byte(strings.TrimSpace(c.Text)))
	if err != nil || len(w.Sections) != 1 || w.Sections[0].From != 0 || c.Program == "" ||
		config.ProgramOf(w.Sections[0].Name) != c.Program {
		return invalidParams("the text must begin with the header of the program, such as [program:%s], and have no other section", c.Program)
	}
	return nil
}

// replace prepares an edit that replaces the section of the program with text. An empty text removes the
// section.
func (e *Editor) replace(c Change, text string) (*edit, error) {
	sections := e.findSections(c.Program)
	switch reason := ownedBySet(sections); {
	case reason != "":
		return nil, rpc.NewFault(rpc.Failed, reason)
	case len(sections) == 0 && (text == "" || c.Version != ""):
		return nil, rpc.NewFault(rpc.BadName, "no configuration file has the program "+c.Program)
	case len(sections) == 0:
		return e.add(c.Program, text)
	case c.Version == "":
		return nil, rpc.NewFault(rpc.AlreadyAdded, sections[0].path+" has the program "+c.Program+" already")
	case c.Version != sections[0].version():
		return nil, changedFault(sections[0].path)
	}
	if reason := sectionLockReason(sections); reason != "" {
		return nil, rpc.NewFault(rpc.Failed, reason)
	}
	p := sections[0]
	data, err := p.written.Replace(p.span, text)
	if err != nil {
		return nil, err
	}
	now, err := ini.ReadWritten(data)
	if err != nil {
		return nil, err
	}
	fresh := p.span.From
	if text == "" {
		fresh = -1
	}
	if !slices.Equal(otherSections(p.written, p.span.From), otherSections(now, fresh)) || len(data) > maxFile {
		return nil,
			invalidParams("the change would join the next section to this one, or make the file too large. Edit %s on the host", p.path)
	}
	ed := &edit{old: p.file, new: p.file, before: p.written.Text(p.span), after: text, line: p.span.From + 1}
	blank := !slices.ContainsFunc(now.Lines, func(l ini.Line) bool { return strings.TrimSpace(l.Code+l.Comment) != "" })
	ed.new.data = append([]byte{}, data...)
	if blank && e.mayDelete(p.path) {
		ed.new.data = nil
	}
	return ed, nil
}

// otherSections returns the names of all sections except the section that starts at the given line. Comparing
// the names before and after an edit detects an indented header that has become part of the value above it.
func otherSections(w *ini.Written, line int) (names []string) {
	for _, s := range w.Sections {
		if s.From != line {
			names = append(names, s.Name)
		}
	}
	return names
}

// mayDelete reports whether an empty configuration file may be deleted. It must be a regular file that
// [include] does not name literally.
func (e *Editor) mayDelete(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular() && !slices.Contains(e.Supervisor.Loaded().IncludePatterns(), path)
}

func (e *Editor) add(program, text string) (*edit, error) {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."
	if len(program) > 64 || strings.Trim(program, letters) != "" || program[0] == '.' {
		return nil,
			invalidParams("the name of a new program has up to 64 letters, digits, _, - and dots, and does not begin with a dot")
	}
	f, reason := e.newFile(program)
	if reason != "" {
		return nil, rpc.NewFault(rpc.Failed, reason)
	}
	if _, err := os.Lstat(f.path); err == nil {
		return nil, rpc.NewFault(rpc.AlreadyAdded, f.path+" exists already. Choose another name")
	}
	ed := &edit{old: f, new: f, after: text, line: 1}
	ed.new.data = []byte(text)
	return ed, nil
}

// newFile chooses the file for a new program from the first usable include pattern, or returns the reason why
// there is none. The file gets the read permissions of the main file.
func (e *Editor) newFile(program string) (f file, reason string) {
	f = file{mode: 0o600, uid: -1, gid: -1}
	if info, err := os.Stat(e.mainFile()); err == nil {
		f.mode |= info.Mode().Perm() & 0o044
	}
	reason = "A new program needs a pattern with one star in [include], such as files=conf.d/*.conf."
	for _, pattern := range e.Supervisor.Loaded().IncludePatterns() {
		f.path = ini.NewFile(pattern, program)
		if f.path != "" {
			reason = f.lockReason()
			if reason == "" {
				break
			}
		}
	}
	return f, reason
}

func (e *Editor) undo(c Change) (*edit, error) {
	past := e.changes()
	i := slices.IndexFunc(past, func(ed *edit) bool { return ed.program == c.Program })
	if i < 0 {
		return nil, rpc.NewFault(rpc.BadName, "there is no change to undo for "+c.Program)
	}
	last := past[i]
	now, err := readFile(last.new.path)
	switch {
	case err != nil:
		return nil, err
	case now.version() != last.new.version() || now.version() != c.Version:
		return nil, changedFault(now.path)
	case now.lockReason() != "":
		return nil, rpc.NewFault(rpc.Failed, now.lockReason())
	case last.after == "" && slices.ContainsFunc(e.findSections(c.Program), occurrence.appliesLocally):
		return nil, rpc.NewFault(rpc.AlreadyAdded, "another file has the program "+c.Program+" by now")
	}
	ed := &edit{old: now, new: last.old, before: last.after, after: last.before, line: last.line}
	if now.data != nil {
		ed.new.mode = now.mode
		ed.new.uid = now.uid
		ed.new.gid = now.gid
	}
	return ed, nil
}
