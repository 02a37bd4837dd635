package eventlog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/state/disk"
)

// FormatVersion is the "version" of the state files that this release writes. A file of a later version is neither read nor replaced.
const FormatVersion = 1

// Folder is the directory of the persisted state of a node. Each file in it has a second copy, which is used when the first is damaged.
// One process at a time writes to it.
type Folder struct {
	dir    string
	logger *slog.Logger
	config FolderConfig // of a daemon; that of others is empty

	mu       sync.Mutex        // one Load or Save at a time, and of:
	lock     *os.File          // the directory, locked; nil before it is first used
	starting bool              // what the disk refuses is held
	held     map[string][]byte // by name: what is not on disk
	alone    map[string]error  // by name: why a file is neither read nor written
	unsynced bool              // the directory is new, and the disk may not keep it yet
	lasting  bool              // it was looked at whether the directory is in memory
	told     string            // why the directory cannot be used, as it was logged last
	others   error             // why nothing in it can be trusted, as it was found at the start
	failed   atomic.Pointer[error]
}

// FolderConfig says where a daemon keeps its state.
type FolderConfig struct {
	Dir    string            // absolute; it is made when something is to be kept
	Former []string          // where it may lie from before: the first of them that there is is taken along
	Held   map[string][]byte // by name, what the image before could not write
	Logger *slog.Logger
}

// DamagedError says that a state file could not be read and what became of it. It is an [fs.ErrNotExist] too: there is nothing to go on from.
type DamagedError struct {
	Path string // the file
	Kept string // where its content is now, "" when it could not be moved
	Err  error  // what is wrong with it
}

// Error implements error.
func (e *DamagedError) Error() string {
	if e.Kept == "" {
		return fmt.Sprintf("%s is damaged and could not be moved aside: %v", e.Path, e.Err)
	}
	return fmt.Sprintf("%s is damaged and is kept as %s: %v", e.Path, e.Kept, e.Err)
}

// Unwrap returns what is wrong with the file.
func (e *DamagedError) Unwrap() []error { return []error{e.Err, fs.ErrNotExist} }

var (
	errOthers = errors.New("nothing in it can be trusted")
	errLater  = errors.New("this release cannot read it")
)

// NewFolder returns the state directory of a daemon that starts. Nothing that is wrong with it keeps the daemon from starting: until
// Started is called, what cannot be written is held in memory, for this run, and logged.
func NewFolder(c FolderConfig) *Folder {
	f := &Folder{
		dir:      c.Dir,
		logger:   c.Logger,
		config:   c,
		starting: true,
		held:     map[string][]byte{},
		alone:    map[string]error{},
	}
	maps.Copy(f.held, c.Held)
	f.takeAlong()
	return f
}

// OpenFolder returns the directory, which it makes for its owner alone if there is none. It refuses a directory that others may write or that belongs to
// another user: a user that can write there can take over the node.
func OpenFolder(dir string) (*Folder, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("state directory %s: %w", dir, err)
	}
	f := &Folder{dir: abs, logger: slog.New(slog.DiscardHandler), held: map[string][]byte{}, alone: map[string]error{}}
	return f, f.use(true)
}

// use makes the directory ready to be used; it is made only if that is wanted. The error tells why it cannot be written, and is
// errOthers when it must not be read either.
func (f *Folder) use(make bool) error {
	if f.others != nil { // what was not read must not be written over, though it may be mended by now
		return f.others
	}
	err := f.claim(make)
	if make && err == nil {
		err = f.syncNew()
	}
	if f.starting && errors.Is(err, errOthers) {
		f.others = err
	}
	switch {
	case err == nil:
		f.told = ""
		f.tellLasting()
	case !errors.Is(err, fs.ErrNotExist) && f.told != err.Error():
		f.told = err.Error()
		f.logger.Error("state directory cannot be used: nothing is kept; [supervisord] state_dir= names another one",
			"error", err)
	}
	return err
}

func (f *Folder) claim(make bool) error {
	if make {
		made, err := makeDir(f.dir)
		if err != nil {
			return fmt.Errorf("state directory: %w", err)
		}
		f.unsynced = f.unsynced || made
	}
	if err := ownOnly(f.dir); err != nil {
		return fmt.Errorf("state directory %w", err)
	}
	if f.config.Dir == "" || f.lock != nil {
		return nil
	}
	dir, err := os.Open(f.dir)
	if err != nil {
		return fmt.Errorf("state directory: %w", err)
	}
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == syscall.EWOULDBLOCK { // not every file system has locks
		dir.Close()
		return fmt.Errorf("state directory %s is %w: give each daemon its own with state_dir", f.dir, ErrInUse)
	}
	f.lock = dir
	return nil
}

// Claim makes the directory ready for a file that other code writes there, and that need not survive the host. The error tells why there can be none.
func (f *Folder) Claim() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.claim(true)
}

// tellLasting warns, once, of a directory that is in memory.
func (f *Folder) tellLasting() {
	if f.lock == nil || f.lasting {
		return
	}
	f.lasting = true
	var s unix.Statfs_t
	if unix.Fstatfs(int(f.lock.Fd()), &s) != nil {
		return
	}
	if kind := uint32(s.Type); kind == unix.TMPFS_MAGIC || kind == unix.RAMFS_MAGIC { // it is signed, and on some architectures too short for the second
		f.logger.Warn("state directory is in memory: what is kept there is lost when the host restarts; set state_dir in [supervisord] to one on disk",
			"directory", f.dir)
	}
}

// makeDir makes a directory for its owner alone, unless there is one.
func makeDir(dir string) (made bool, err error) {
	if _, err := os.Stat(dir); err == nil {
		return false, nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil { // others may have theirs there
		return false, err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return false, err
	}
	return true, nil
}

// syncNew has the disk keep a directory that was just made. The launch does not wait for that, but the first file that must last does.
func (f *Folder) syncNew() error {
	if !f.unsynced {
		return nil
	}
	parent := filepath.Dir(f.dir)
	if err := errors.Join(disk.SyncDir(parent), disk.SyncDir(filepath.Dir(parent))); err != nil {
		return fmt.Errorf("state directory: %w", err)
	}
	f.unsynced = false
	return nil
}

// ownOnly refuses a directory that others may write or that belongs to another user.
func ownOnly(dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return fmt.Errorf("%s is %w", dir, syscall.ENOTDIR)
	}
	if mode := info.Mode().Perm(); mode&0o022 != 0 {
		return fmt.Errorf("%s may be written by others (mode %04o), %w: take that away with chmod 700", dir, mode,
			errOthers)
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && int(owner.Uid) != os.Geteuid() {
		return fmt.Errorf("%s belongs to user %d, not to user %d of the daemon, %w: change that with chown", dir,
			owner.Uid, os.Geteuid(), errOthers)
	}
	return nil
}

// Started tells that the daemon will run: from now on Save and Write return what keeps them from writing, and the place from which the state
// was taken along is given up.
func (f *Folder) Started() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.starting = false
	f.leaveFormer()
}

// Retry writes what is held, if that is possible by now.
func (f *Folder) Retry() {
	f.mu.Lock()
	defer f.mu.Unlock()
	_ = f.syncNew() // an error comes again with the first file
	f.bringHeld()
}

// Close writes what is held, if that is possible by now, and lets another process use the directory.
func (f *Folder) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.bringHeld()
	f.unlock()
}

// Held returns what the disk has not taken, by name. After Close, that is for the Folder of the next image of the daemon.
func (f *Folder) Held() map[string][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.held)
}

// Snapshot calls take while no file of the folder is replaced, with its path and with what the disk has not taken yet, by name.
func (f *Folder) Snapshot(take func(dir string, held map[string][]byte) error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return take(f.dir, f.held)
}

func (f *Folder) unlock() {
	if f.lock != nil {
		f.lock.Close()
		f.lock = nil
	}
}

// Answers waits until the disk of the directory has taken something or refused it. The error tells that it has not when ctx ended.
func (f *Folder) Answers(ctx context.Context) error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		path := filepath.Join(f.dir, "answers.tmp")
		_ = disk.Write(path, nil, 0o600, -1, -1) // Failed tells of what the disk refuses
		_ = disk.Remove(path)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the disk of the state directory %s does not answer", f.dir)
	}
}

// Path returns the path of a file of the folder.
func (f *Folder) Path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(f.dir, name)
}

// Load reads the JSON object of that file into a struct. When there is nothing to be read, which is an error that is [fs.ErrNotExist], into is
// unchanged: the file does not exist, or it is damaged and there is no good copy. A damaged one is moved aside.
//
// A struct with a method Check() error decides itself what is damaged.
func (f *Folder) Load(name string, into any) error {
	if err := checkName(name); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	data, err := f.read(name, func(data []byte) error {
		if _, err := parseObject(data); err != nil {
			return err
		}
		fresh := newLike(into)
		err := json.Unmarshal(data, fresh)
		if c, ok := fresh.(interface{ Check() error }); ok && err == nil {
			err = c.Check()
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("load: %w", err)
	}
	return json.Unmarshal(data, into)
}

// Save makes the struct the content of that file, durably. Fields of the file that the struct does not know, here or in a struct within
// it, stay. A damaged file is moved aside. An error means that the file has what it had.
func (f *Folder) Save(name string, from any) error { return f.saveOrKeep(name, from, false) }

// Keep is Save for state that counts already, whatever the disk does. If the disk does not take it now, the folder keeps it in memory, logs that, and writes it
// with the next change, at Retry or at the end.
func (f *Folder) Keep(name string, from any) { _ = f.saveOrKeep(name, from, true) }

func (f *Folder) saveOrKeep(name string, from any, keep bool) error {
	if err := checkName(name); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	err := f.save(name, from, keep)
	if err != nil {
		f.failed.Store(&err)
	}
	return err
}

func checkName(name string) error {
	if name != filepath.Base(name) || name == "." || name == ".." || name == "/" {
		return fmt.Errorf("%q is no name for a state file", name)
	}
	return nil
}

// Failed returns the error of the last Save or Write, nil when it was done. It never blocks.
func (f *Folder) Failed() error {
	if err := f.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func (f *Folder) save(name string, from any, keep bool) error {
	fresh, err := json.Marshal(from)
	if err != nil {
		return fmt.Errorf("save %s: %w", f.Path(name), err)
	}
	var object, old map[string]json.RawMessage
	if err := json.Unmarshal(fresh, &object); err != nil {
		return fmt.Errorf("save %s: not an object: %w", f.Path(name), err)
	}
	f.read(name, func(data []byte) (err error) { // an error leaves nothing to be kept
		old, err = parseObject(data)
		return err
	})
	keepUnknown(object, old, from)
	object["version"] = json.RawMessage(fmt.Sprint(FormatVersion))
	data, err := json.MarshalIndent(object, "", "  ")
	if err != nil {
		return fmt.Errorf("save %s: %w", f.Path(name), err)
	}
	return f.write(name, append(data, '\n'), keep)
}

// parseObject returns the fields of a state file.
func parseObject(data []byte) (object map[string]json.RawMessage, err error) {
	if len(bytes.TrimSpace(data)) == 0 {
		return nil, errors.New("it is empty")
	}
	if err := json.Unmarshal(data, &object); err != nil {
		return nil, err
	}
	if object == nil { // the word null
		return nil, errors.New("it holds no object")
	}
	var version int
	if err := json.Unmarshal(object["version"], &version); err != nil {
		return nil, errors.New("it has no version")
	}
	if version > FormatVersion {
		return nil, fmt.Errorf("it is of version %d, and %w: it reads up to version %d", version, errLater,
			FormatVersion)
	}
	return object, nil
}
