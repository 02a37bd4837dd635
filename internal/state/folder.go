package state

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

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// FormatVersion is the "version" field of the state files that this release writes. A file with a higher
// version is neither read nor replaced.
const FormatVersion = 1

// Folder is the directory that holds the persistent state of a node. Each file has a second copy, which is used
// if the first is damaged. A Folder is safe for concurrent use, but only one process at a time may write to the
// directory.
type Folder struct {
	dir    string
	logger *slog.Logger
	// config is set by NewFolder. It is empty for a Folder from OpenFolder.
	config FolderConfig

	// mu serializes reads and writes of state files and guards the fields below.
	mu sync.Mutex
	// lock is the open directory, on which the flock is held. It is nil before first use.
	lock *os.File
	// isStarting is true until Started is called. During that time, failed writes are buffered and return no
	// error.
	isStarting bool
	// unwritten holds the content that could not be written yet, by file name.
	unwritten map[string][]byte
	// ignored lists the files that must be neither read nor written. The key is the file name, and the value is
	// the reason.
	ignored map[string]error
	// lastCompact describes the last file that writeCompact has written.
	lastCompact compactFile
	// needsSync is true if the directory was just created and its parent has not been synced.
	needsSync bool
	// checkedTmpfs is true once warnIfTmpfs has checked the file system type.
	checkedTmpfs bool
	// loggedErr is the last logged reason why the directory is unusable. It prevents duplicate log messages.
	loggedErr string
	// untrustedErr is set if the directory had an unsafe owner or mode during startup.
	untrustedErr error
	failed       atomic.Pointer[error]
	// unsaved maps each name in unwritten to its unsavedFile. It is written with mu held, and read without it.
	unsaved sync.Map
}

// FolderConfig says where a daemon keeps its state.
type FolderConfig struct {
	// Dir is the absolute path of the state directory. It is created on the first write.
	Dir string
	// FormerDirs lists earlier locations of the state. The first one that contains state is migrated to Dir.
	FormerDirs []string
	// Unwritten holds the content that the daemon could not write before an upgrade, by file name.
	Unwritten map[string][]byte
	Logger    *slog.Logger
}

// DamagedError reports a corrupt state file that could not be recovered. It matches [fs.ErrNotExist], because
// the caller must continue as if the file were missing.
type DamagedError struct {
	Path    string // Path is the original location of the file.
	MovedTo string // MovedTo is the new location, or "" if the file could not be moved aside.
	Err     error  // Err describes the damage.
}

// Error implements error.
func (e *DamagedError) Error() string {
	if e.MovedTo == "" {
		return fmt.Sprintf("%s is damaged and could not be moved aside: %v", e.Path, e.Err)
	}
	return fmt.Sprintf("%s is damaged and is kept as %s: %v", e.Path, e.MovedTo, e.Err)
}

// Unwrap returns the cause of the damage and [fs.ErrNotExist].
func (e *DamagedError) Unwrap() []error { return []error{e.Err, fs.ErrNotExist} }

var (
	// ErrUntrusted means that another user owns a directory or can write to it, so its files must not be used.
	ErrUntrusted = errors.New("its files cannot be trusted")

	errNewerVersion = errors.New("this release cannot read it")
)

// NewFolder returns the state directory for a starting daemon. Problems with the directory never prevent
// startup: until Started is called, failed writes are logged and their data is kept in memory.
func NewFolder(c FolderConfig) *Folder {
	f := &Folder{
		dir:        c.Dir,
		logger:     c.Logger,
		config:     c,
		isStarting: true,
		unwritten:  map[string][]byte{},
		ignored:    map[string]error{},
	}
	maps.Copy(f.unwritten, c.Unwritten)
	f.migrate()
	for name, data := range f.unwritten {
		f.recordUnsaved(name, data)
	}
	return f
}

// OpenFolder opens the state directory dir, creating it with mode 0700 if necessary. It rejects a directory
// that other users own or can write to, because write access would let them take over the node.
func OpenFolder(dir string) (*Folder, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("state directory %s: %w", dir, err)
	}
	f := &Folder{
		dir:       abs,
		logger:    slog.New(slog.DiscardHandler),
		unwritten: map[string][]byte{},
		ignored:   map[string]error{},
	}
	return f, f.prepare(true)
}

// prepare makes the directory ready for use, and creates it if create is true. An error means that the
// directory cannot be written. If the error matches ErrUntrusted, it must not be read either.
func (f *Folder) prepare(create bool) error {
	// Files that were not read at startup must not be overwritten, even if the permissions have been fixed
	// since.
	if f.untrustedErr != nil {
		return f.untrustedErr
	}
	err := f.claim(create)
	if create && err == nil {
		err = f.syncNew()
	}
	if f.isStarting && errors.Is(err, ErrUntrusted) {
		f.untrustedErr = err
	}
	switch {
	case err == nil:
		f.loggedErr = ""
	case !errors.Is(err, fs.ErrNotExist) && f.loggedErr != err.Error():
		f.loggedErr = err.Error()
		f.logger.Error("state directory cannot be used: no state is saved; "+
			"set state_dir in [supervisord] to another directory",
			"error", err)
	}
	return err
}

func (f *Folder) claim(create bool) error {
	if create {
		made, err := makeDir(f.dir)
		if err != nil {
			return fmt.Errorf("state directory: %w", err)
		}
		f.needsSync = f.needsSync || made
	}
	if err := CheckPrivate(f.dir); err != nil {
		return fmt.Errorf("state directory %w", err)
	}
	if f.config.Dir == "" || f.lock != nil {
		return nil
	}
	dir, err := os.Open(f.dir)
	if err != nil {
		return fmt.Errorf("state directory: %w", err)
	}
	// Other errors are ignored, because not every file system supports locks.
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == syscall.EWOULDBLOCK {
		dir.Close()
		return fmt.Errorf("state directory %s is %w: give each daemon its own with state_dir", f.dir, disk.ErrInUse)
	}
	f.lock = dir
	return nil
}

// Claim creates and locks the directory for a file that the caller writes itself. It does not sync the
// directory, so the file may not survive a host crash.
func (f *Folder) Claim() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.claim(true)
}

// warnIfTmpfs logs a warning, once, if the directory is on a memory-backed file system. It is called after a write
// of state that must survive a reboot, so a daemon that stores no such state logs no warning.
func (f *Folder) warnIfTmpfs() {
	if f.lock == nil || f.checkedTmpfs {
		return
	}
	f.checkedTmpfs = true
	if disk.IsInMemory(f.dir) {
		f.logger.Warn("state directory is in memory: its files are lost when the host restarts; "+
			"set state_dir in [supervisord] to a directory on disk",
			"directory", f.dir)
	}
}

// makeDir creates a directory with mode 0700 unless it exists, and reports whether it did so.
func makeDir(dir string) (made bool, err error) {
	if _, err := os.Stat(dir); err == nil {
		return false, nil
	}
	// The parents are accessible to all users, because other daemons may keep their state there.
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return false, err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return false, err
	}
	return true, nil
}

// syncNew makes a newly created directory durable. The sync is deferred to the first durable write so that it
// does not delay startup.
func (f *Folder) syncNew() error {
	if !f.needsSync {
		return nil
	}
	parent := filepath.Dir(f.dir)
	if err := errors.Join(disk.SyncDir(parent), disk.SyncDir(filepath.Dir(parent))); err != nil {
		return fmt.Errorf("state directory: %w", err)
	}
	f.needsSync = false
	return nil
}

// CheckPrivate returns an error unless dir is a directory that belongs to the current user and that others
// cannot write to.
func CheckPrivate(dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return fmt.Errorf("%s is %w", dir, syscall.ENOTDIR)
	}
	if mode := info.Mode().Perm(); mode&0o022 != 0 {
		return fmt.Errorf("%s is writable by other users (mode %04o), so %w: run chmod 700 on it", dir, mode,
			ErrUntrusted)
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && int(owner.Uid) != os.Geteuid() {
		return fmt.Errorf("%s belongs to user %d, not to the daemon's user %d, so %w: change the owner with chown", dir,
			owner.Uid, os.Geteuid(), ErrUntrusted)
	}
	return nil
}

// Started marks the end of the daemon's startup. From then on, Save and Write return write errors. Started also
// removes the former directory if the state was migrated.
func (f *Folder) Started() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isStarting = false
	f.finishMigration()
}

// Retry tries again to write the content that is only in memory.
func (f *Folder) Retry() {
	f.mu.Lock()
	defer f.mu.Unlock()
	// A sync error occurs again, and is reported, when the next file is written.
	_ = f.syncNew()
	f.flushUnwritten()
}

// Close tries to write the content that is only in memory, and releases the lock on the directory.
func (f *Folder) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.flushUnwritten()
	f.unlock()
}

// Unwritten returns the content that could not be written, by file name. During an upgrade, the daemon calls it
// after Close and passes the result to the new binary.
func (f *Folder) Unwritten() map[string][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.unwritten)
}

// Snapshot calls take with the path of the directory and the unwritten content by file name. No state file is
// replaced during the call.
func (f *Folder) Snapshot(take func(dir string, unwritten map[string][]byte) error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return take(f.dir, f.unwritten)
}

func (f *Folder) unlock() {
	if f.lock != nil {
		f.lock.Close()
		f.lock = nil
	}
}

// Ping checks that the disk responds by writing a temporary file. It returns an error only if the write is
// still blocked when ctx is done.
func (f *Folder) Ping(ctx context.Context) error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		path := filepath.Join(f.dir, "answers.tmp")
		// A write error still counts as a response. The Failed method reports write errors.
		_ = disk.Write(path, nil, 0o600, -1, -1)
		_ = disk.Remove(path)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the disk of the state directory %s does not respond", f.dir)
	}
}

// Path returns the path of the named state file. An absolute name is returned unchanged.
func (f *Folder) Path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(f.dir, name)
}

// Load decodes the JSON object in the named file into the struct that into points to. A damaged file is moved
// aside and its second copy is used. If the file is missing, or damaged without a good copy, the error matches
// [fs.ErrNotExist] and into is unchanged.
//
// If the struct has a method Check() error, an error from that method also marks the file as damaged.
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

// Save durably writes the struct from to the named file as JSON. It preserves fields of the file that the
// struct or its nested structs do not declare. A damaged file is moved aside. After an error, the file is
// unchanged.
func (f *Folder) Save(name string, from any) error { return f.saveOrKeep(name, from, saveMode{}) }

// Keep is like Save, for state that takes effect even if it cannot be written. If the write fails, the Folder
// logs the error, keeps the content in memory, and retries on the next write, Retry or Close.
func (f *Folder) Keep(name string, from any) { _ = f.saveOrKeep(name, from, saveMode{keeps: true}) }

// KeepCompact is like Keep, but does not indent the JSON. That halves the size of a large, deeply nested file.
func (f *Folder) KeepCompact(name string, from any) {
	_ = f.saveOrKeep(name, from, saveMode{keeps: true, isCompact: true})
}

// KeepTransient is like Keep, for state that need not survive a restart of the host.
func (f *Folder) KeepTransient(name string, from any) {
	_ = f.saveOrKeep(name, from, saveMode{keeps: true, isTransient: true})
}

// saveMode holds the differences between Save, Keep and its variants.
type saveMode struct{ keeps, isCompact, isTransient bool }

func (f *Folder) saveOrKeep(name string, from any, mode saveMode) error {
	if err := checkName(name); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	err := f.save(name, from, mode)
	if err != nil {
		f.failed.Store(&err)
	}
	if !mode.isTransient {
		f.warnIfTmpfs()
	}
	return err
}

func checkName(name string) error {
	if name != filepath.Base(name) || name == "." || name == ".." || name == "/" {
		return fmt.Errorf("%q is not a valid name for a state file", name)
	}
	return nil
}

// Failed returns the error of the last Save or Write, or nil if it succeeded. It never blocks.
func (f *Folder) Failed() error {
	if err := f.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func (f *Folder) save(name string, from any, mode saveMode) error {
	fresh, err := json.Marshal(from)
	if err != nil {
		return fmt.Errorf("save %s: %w", f.Path(name), err)
	}
	var object, old map[string]json.RawMessage
	if err := json.Unmarshal(fresh, &object); err != nil {
		return fmt.Errorf("save %s: not an object: %w", f.Path(name), err)
	}
	if mode.isCompact && f.isLastCompact(name, from) {
		return f.writeCompact(name, from, object)
	}
	// If the old file cannot be read, there are no unknown fields to preserve.
	f.read(name, func(data []byte) (err error) {
		old, err = parseObject(data)
		return err
	})
	delete(old, "version")
	hasUnknown := keepUnknown(object, old, from)
	if mode.isCompact && !hasUnknown {
		return f.writeCompact(name, from, object)
	}
	object["version"] = json.RawMessage(fmt.Sprint(FormatVersion))
	var data bytes.Buffer
	encoder := json.NewEncoder(&data)
	if !mode.isCompact {
		encoder.SetIndent("", "  ")
	}
	if err := encoder.Encode(object); err != nil {
		return fmt.Errorf("save %s: %w", f.Path(name), err)
	}
	return f.write(name, data.Bytes(), mode.keeps)
}

// parseObject returns the fields of a state file.
func parseObject(data []byte) (object map[string]json.RawMessage, err error) {
	if len(bytes.TrimSpace(data)) == 0 {
		return nil, errors.New("it is empty")
	}
	if err := json.Unmarshal(data, &object); err != nil {
		return nil, err
	}
	// The file contains the JSON value null.
	if object == nil {
		return nil, errors.New("it does not contain a JSON object")
	}
	var version int
	if err := json.Unmarshal(object["version"], &version); err != nil {
		return nil, errors.New("it has no format version")
	}
	if version > FormatVersion {
		return nil, fmt.Errorf("it has format version %d, and %w: it reads up to version %d", version, errNewerVersion,
			FormatVersion)
	}
	return object, nil
}
