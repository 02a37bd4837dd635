package gitrepo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/gitignore"
)

// Files describes the files of a folder as Git sees them.
type Files struct {
	*gitignore.Tree
	// Tracked has the paths in Git's index.
	Tracked []string
	// EmptySubmodules has the paths of the submodules that are not checked out.
	EmptySubmodules []string
	// GitErr is the first failure of Git. The Tree then judges the remaining files by the ignore files alone.
	GitErr error

	// repositories holds the repositories whose files Git has listed.
	repositories []*repository
}

// ListFiles asks Git which files of a folder it ignores, also in submodules and nested repositories. Git is not asked
// if the folder is in no repository, or if the repository ignores the folder itself.
func ListFiles(ctx context.Context, folder string) Files {
	files := Files{Tree: gitignore.NewTree(folder)}
	folder, err := filepath.Abs(folder)
	if err == nil {
		folder, err = filepath.EvalSymlinks(folder)
	}
	if err != nil || !isInRepository(folder) {
		return files // The Tree has the error.
	}
	if _, err := os.Lstat(filepath.Join(folder, ".git")); err != nil {
		// Ask about the folder by its name. Git would treat "." as "NAME/", which also matches the patterns that are
		// meant for the folder's entries.
		verdicts, err := checkIgnore(ctx, folder, []string{"../" + filepath.Base(folder)})
		if err != nil || verdicts[0] != gitignore.Unmatched {
			files.GitErr = err
			return files
		}
	}
	for pending := []string{"."}; len(pending) > 0; pending = pending[1:] {
		r := repository{files: &files, dir: filepath.Join(folder, pending[0]), prefix: pending[0]}
		err := r.list(ctx)
		if err == nil {
			files.repositories = append(files.repositories, &r)
		} else if r.prefix != "." {
			err = fmt.Errorf("%s: %w", r.prefix, err)
		}
		files.GitErr = cmp.Or(files.GitErr, err)
		if errors.Is(err, ErrTimeout) || ctx.Err() != nil {
			break
		}
		pending = append(pending, r.nested...)
	}
	return files
}

// repository adds the verdicts of one repository to Files. Its paths are relative to dir, with slashes.
type repository struct {
	files *Files
	// dir is the absolute path in which Git runs. prefix is the same folder, relative to that of ListFiles.
	dir, prefix string
	index       []indexEntry
	// isFile and isRepository have the paths that Git lists, and holdsListed has the folders above those.
	isFile, isRepository, holdsListed map[string]bool
	// nested has the submodules and nested repositories that were found, with the prefix.
	nested []string
}

// candidate is an entry that may be ignored.
type candidate struct {
	name string
	// isUnread is true for a folder in which Git lists nothing. It is read only if it is not ignored.
	isUnread bool
}

// list records a verdict for the entries of the folder. It has to walk the folder, because Git's own list omits empty
// folders, includes deleted files, and does not say why a file is left out. list runs check-ignore once, and once more
// for each level of folders that contain no listed file.
func (r *repository) list(ctx context.Context) error {
	if err := r.readListedPaths(ctx); err != nil {
		return err
	}
	for candidates := r.walk(".", nil); len(candidates) > 0; {
		names := make([]string, len(candidates))
		for i, c := range candidates {
			names[i] = c.name
		}
		verdicts, err := checkIgnore(ctx, r.dir, names)
		if err != nil {
			return err
		}
		var next []candidate
		for i, c := range candidates {
			r.files.Listing.Add(path.Join(r.prefix, c.name), verdicts[i])
			if c.isUnread && verdicts[i] == gitignore.Unmatched {
				next = r.walk(c.name, next)
			}
		}
		candidates = next
	}
	return nil
}

// indexEntry is a tracked path, relative to the folder in which Git has run.
type indexEntry struct{ name, mode string }

// These are modes of an indexEntry.
const (
	executableMode = "100755"
	linkMode       = "120000"
	submoduleMode  = "160000"
)

func readIndex(ctx context.Context, dir string) ([]indexEntry, error) {
	records, err := queryGit(ctx, dir, "", "ls-files", "-z", "--stage")
	return parseIndex(records), err
}

func parseIndex(records []string) []indexEntry {
	index := make([]indexEntry, len(records))
	for i, record := range records {
		index[i].mode, _, _ = strings.Cut(record, " ")
		_, index[i].name, _ = strings.Cut(record, "\t")
	}
	return index
}

func (r *repository) readListedPaths(ctx context.Context) (err error) {
	r.index, err = readIndex(ctx, r.dir)
	if err != nil {
		return err
	}
	untracked, err := queryGit(ctx, r.dir, "", "ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return err
	}
	r.isFile, r.isRepository, r.holdsListed = map[string]bool{}, map[string]bool{}, map[string]bool{}
	add := func(name string, isRepository bool) {
		r.isFile[name] = !isRepository
		r.isRepository[name] = isRepository
		for dir := path.Dir(name); !r.holdsListed[dir]; dir = path.Dir(dir) {
			r.holdsListed[dir] = true
		}
	}
	for _, e := range r.index {
		add(e.name, e.mode == submoduleMode)
		r.files.Tracked = append(r.files.Tracked, path.Join(r.prefix, e.name))
	}
	for _, record := range untracked {
		add(strings.CutSuffix(record, "/")) // Only a nested repository has a final slash.
	}
	return nil
}

// walk records the listed entries below a folder, and appends the other entries to candidates.
func (r *repository) walk(dir string, candidates []candidate) []candidate {
	const specialFiles = fs.ModeSocket | fs.ModeNamedPipe | fs.ModeDevice
	entries, _ := os.ReadDir(filepath.Join(r.dir, dir)) // The upload reports the error if it needs the folder.
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		switch {
		case entry.Name() == ".git":
		case entry.Type()&specialFiles != 0: // Git never lists such a file.
			r.files.Listing.Add(path.Join(r.prefix, name), gitignore.Ignored)
		case !entry.IsDir() && r.isFile[name]:
			r.files.Listing.Add(path.Join(r.prefix, name), gitignore.Listed)
		case entry.IsDir() && r.isRepository[name]:
			r.addNested(name)
		case entry.IsDir() && r.holdsListed[name]:
			candidates = r.walk(name, append(candidates, candidate{name: name}))
		default:
			candidates = append(candidates, candidate{name: name, isUnread: entry.IsDir()})
		}
	}
	return candidates
}

// addNested records a submodule or a nested repository.
func (r *repository) addNested(name string) {
	dir, fullName := filepath.Join(r.dir, name), path.Join(r.prefix, name)
	r.files.Listing.Add(fullName, gitignore.Listed)
	if _, err := os.Lstat(filepath.Join(dir, ".git")); err == nil {
		r.nested = append(r.nested, fullName)
	}
	entries, err := os.ReadDir(dir)
	if err == nil && (len(entries) == 0 || len(entries) == 1 && entries[0].Name() == ".git") {
		r.files.EmptySubmodules = append(r.files.EmptySubmodules, fullName)
	}
}

// checkIgnore returns the verdict of Git's patterns about each path, whether it is tracked or not.
func checkIgnore(ctx context.Context, dir string, names []string) ([]gitignore.Verdict, error) {
	const fieldsPerPath = 4 // They are the ignore file, the line number, the pattern and the path.
	// The prefix "./" keeps Git from interpreting a leading colon. Without --no-index, check-ignore would take
	// quadratic time.
	input := "./" + strings.Join(names, "\x00./") + "\x00"
	fields, err := queryGit(ctx, dir, input, "check-ignore", "-z", "--stdin", "--no-index", "--verbose", "--non-matching")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 && len(fields) > 0 {
		err = nil // No path is ignored.
	}
	if err != nil {
		return nil, err
	}
	if len(fields) != fieldsPerPath*len(names) {
		return nil, errors.New("git check-ignore has not answered for every path")
	}
	verdicts := make([]gitignore.Verdict, len(names))
	for i := range verdicts {
		switch source, pattern := fields[fieldsPerPath*i], fields[fieldsPerPath*i+2]; {
		case pattern == "" || pattern[0] == '!':
			verdicts[i] = gitignore.Unmatched
		case path.Base(source) == ".gitignore" && filepath.IsLocal(source):
			verdicts[i] = gitignore.Ignored
		default:
			verdicts[i] = gitignore.IgnoredByUser
		}
	}
	return verdicts, nil
}

// queryGit runs a command for at most Timeout, and returns the fields of its output, each of which ends with NUL.
func queryGit(ctx context.Context, dir, input string, args ...string) ([]string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, Timeout, ErrTimeout)
	defer cancel()
	output, err := runGitWithInput(ctx, dir, input, args...)
	return splitRecords(output), err
}

func splitRecords(output string) []string {
	fields := strings.Split(output, "\x00")
	return fields[:len(fields)-1]
}
