package key

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/recent"
)

// A Scope is the set of operations that an API key permits. Each scope has exactly one key.
type Scope string

// These scopes are for the operator. Their keys are written to the files <scope>.key, with mode 0600.
const (
	Global Scope = "global" // Global permits all operations.
	Read   Scope = "read"   // Read permits all read-only operations.
)

// AppScope returns the scope for the operations on one application, that is, one process group.
func AppScope(group string) Scope { return appPrefix + Scope(group) }

const appPrefix = "app:"

// Group returns the name of the scope's application, or "" for Global and Read.
func (s Scope) Group() string {
	group, ok := strings.CutPrefix(string(s), appPrefix)
	if !ok {
		return ""
	}
	return group
}

// A Folder persists JSON objects across restarts. The daemon's state directory implements it. If a file does
// not exist, Load returns an error that matches [fs.ErrNotExist].
type Folder interface {
	Load(name string, into any) error
	Save(name string, from any) error
}

// stateFile is the name of the file that stores the secret and the generations from which the keys are derived.
const stateFile = "keys.json"

type keyState struct {
	// Secret is the node's random secret, in hexadecimal.
	Secret string `json:"secret"`
	// Generations counts how often the key of each scope was regenerated. Scopes with a count of 0 are omitted.
	Generations map[Scope]int `json:"generations"`
}

// Check reports an invalid secret. The Folder calls it to detect a file that is valid JSON but damaged.
func (s *keyState) Check() error {
	_, err := s.secret()
	return err
}

func (s *keyState) secret() ([]byte, error) {
	secret, err := hex.DecodeString(s.Secret)
	if err == nil && len(secret) != sha256.Size {
		err = fmt.Errorf("the secret has %d bytes instead of %d", len(secret), sha256.Size)
	}
	return secret, err
}

// Keys holds the API keys of a node. A key is the hexadecimal HMAC-SHA-256 of its scope and generation, keyed
// with the node's secret. Keys is safe for concurrent use.
type Keys struct {
	folder Folder
	dir    string
	secret []byte

	mu          sync.Mutex
	generations map[Scope]int
	cache       recent.Map[Scope, string]
}

// Open loads the node's secret, or creates one, and writes the operator's key files to dir unless dir is empty.
// If only writing the key files fails, Open returns usable keys together with the error.
func Open(folder Folder, dir string) (*Keys, error) {
	var s keyState
	err := folder.Load(stateFile, &s)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("keys: %w", err)
	}
	k := &Keys{folder: folder, dir: dir, generations: s.Generations}
	if k.generations == nil {
		k.generations = map[Scope]int{}
	}
	k.secret, err = s.secret()
	if err != nil {
		k.secret = make([]byte, sha256.Size)
		rand.Read(k.secret) // rand.Read never fails.
		if err := k.save(k.generations); err != nil {
			return nil, err
		}
	}
	return k, errors.Join(k.writeKeyFile(Global), k.writeKeyFile(Read))
}

func (k *Keys) save(generations map[Scope]int) error {
	if err := k.folder.Save(stateFile, keyState{
		Secret:      hex.EncodeToString(k.secret),
		Generations: generations,
	}); err != nil {
		return fmt.Errorf("keys: %w", err)
	}
	return nil
}

// Key returns the key of a scope.
func (k *Keys) Key(s Scope) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.deriveKey(s)
}

// deriveKey computes the key of a scope, or returns it from the cache. The caller holds k.mu.
func (k *Keys) deriveKey(s Scope) string {
	key, ok := k.cache.Load(s)
	if !ok {
		mac := hmac.New(sha256.New, k.secret)
		mac.Write([]byte(string(s) + "\x00" + strconv.Itoa(k.generations[s])))
		key = hex.EncodeToString(mac.Sum(nil))
		k.cache.Store(s, key)
	}
	return key
}

// Regenerate invalidates the key of a scope and returns its replacement.
func (k *Keys) Regenerate(s Scope) (string, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	next := maps.Clone(k.generations)
	next[s]++
	if err := k.save(next); err != nil {
		return "", err
	}
	k.generations = next
	k.cache.LoadAndDelete(s)
	return k.deriveKey(s), k.writeKeyFile(s)
}

// Find returns the scope that key belongs to, among Global, Read and the scopes of the given groups. It always
// compares key with all of them, so that timing does not reveal which one matches.
func (k *Keys) Find(key string, groups []string) (found Scope, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	try := func(s Scope) {
		if subtle.ConstantTimeCompare([]byte(key), []byte(k.deriveKey(s))) == 1 {
			found = s
			ok = true
		}
	}
	try(Global)
	try(Read)
	for _, group := range groups {
		try(AppScope(group))
	}
	return found, ok
}

// writeKeyFile writes the key to its file if the scope is Global or Read. The caller holds k.mu or is Open.
func (k *Keys) writeKeyFile(s Scope) error {
	if k.dir == "" || s != Global && s != Read {
		return nil
	}
	path := filepath.Join(k.dir, string(s)+".key")
	text := k.deriveKey(s) + "\n"
	if existing, err := os.ReadFile(path); err == nil && string(existing) == text {
		return nil // Skipping the write lets the daemon start on a full disk.
	}
	if err := disk.Replace(path, []byte(text), 0o600); err != nil {
		return fmt.Errorf("cannot write the %s key: %w", s, err)
	}
	return nil
}
