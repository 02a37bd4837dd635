package output

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// unknownName is the name of a line whose process is not among the sources, for example because it was removed.
const unknownName = "*"

// A file is a log that is read once, however many sources write to it. Its Source describes the lines whose author is
// not recorded: Name covers all the sources, as in "worker:*" or "mailer,web".
type file struct {
	Source
	// paths has every path by which a source names the file, because the marks are stored by path.
	paths []string
	// names has the name of each process that writes to the file.
	names []string
	// authors maps the result of Author.Process to the name, for all sources of the node.
	authors map[logfile.Author]string
	// isMixed is true if the file may hold output from outside the Scope.
	isMixed bool
	// hasScope is true if the reader may see only the processes in authors.
	hasScope bool
}

type inode struct{ device, number uint64 }

// inodeOf identifies the regular file at path, whichever link names it.
func inodeOf(path string) (key inode, ok bool) {
	info, err := os.Stat(path)
	if err != nil || !logfile.IsPersistent(path) {
		return key, false
	}
	stat := info.Sys().(*syscall.Stat_t)
	return inode{device: stat.Dev, number: stat.Ino}, true
}

// listAuthors returns the value for file.authors.
func (l *Logs) listAuthors() map[logfile.Author]string {
	authors := map[logfile.Author]string{}
	add := func(name string) { authors[logfile.AuthorOf(name, "stdout").Process()] = name }
	for _, s := range l.Sources {
		add(s.Name)
	}
	if l.Scope != nil {
		for _, name := range l.Scope.FormerNames {
			add(name)
		}
	}
	return authors
}

// files returns the logs that q selects. Without a Scope, it touches no other log, whose disk may hang.
func (l *Logs) files(q *Query) (files []*file) {
	authors, byPath, byInode := l.listAuthors(), map[string]*file{}, map[inode]*file{}
	for _, s := range l.Sources {
		path := filepath.Clean(s.Path)
		if s.Path == "" || !q.selects(s.Name, s.Stream) || byPath[path] != nil {
			continue
		}
		f := &file{Source: s, authors: authors, hasScope: l.Scope != nil}
		byPath[path] = f
		if key, ok := inodeOf(s.Path); ok {
			if same := byInode[key]; same != nil {
				byPath[path] = same
				continue
			}
			byInode[key] = f
			if target, err := filepath.EvalSymlinks(s.Path); err == nil && byPath[target] == nil {
				byPath[target] = f
			}
		}
		files = append(files, f)
	}
	for _, s := range l.Sources {
		if f := byPath[filepath.Clean(s.Path)]; f != nil {
			f.add(s)
		}
	}
	for _, f := range files {
		f.Name = commonName(f.names)
	}
	if l.Scope != nil {
		l.findMixed(files)
	}
	return files
}

// add notes that a source writes to the file.
func (f *file) add(s Source) {
	f.Formatted = f.Formatted || s.Formatted
	f.NotBefore = max(f.NotBefore, s.NotBefore)
	f.names = append(f.names, s.Name)
	if slices.Contains(f.paths, s.Path) {
		return
	}
	f.paths = append(f.paths, s.Path)
	if s.Path != f.Path && isLink(f.Path) && !isLink(s.Path) {
		f.Path = s.Path // The rotated files are beside the file itself.
	}
}

func isLink(path string) bool {
	_, err := os.Readlink(path)
	return err == nil
}

// commonName returns a list that covers all the names, with GROUP:* for several processes of a group.
func commonName(names []string) string {
	var list []string
	places := map[string]int{}
	for _, name := range names {
		group := process.ParseNamespec(name).Group
		if i, isListed := places[group]; !isListed {
			places[group] = len(list)
			list = append(list, name)
		} else if list[i] != name {
			list[i] = group + ":*"
		}
	}
	return strings.Join(list, ",")
}

// attribute gives a line the name and the stream of its author, as far as they are known. It returns false only
// if the line is known to come from a process or a stream that q does not select, or that the reader may not see.
func (f *file) attribute(line *Line, author logfile.Author, q *Query) (isSelected bool) {
	if author == 0 || author.IsSeveral() && f.Name != f.names[0] {
		return true
	}
	if stream := author.Stream(); stream != "" {
		line.Stream = stream
	}
	name, isKnown := f.authors[author.Process()]
	if !isKnown {
		line.Name = unknownName
		return !f.hasScope && (q.Stream == "" || q.Stream == line.Stream)
	}
	line.Name = name
	return q.selects(name, line.Stream)
}
