package contexts

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

const (
	contextSuffix = ".json"
	currentFile   = "current-context"
	maxNameLength = 100
)

// Context is a login, together with what the client has learned since.
type Context struct {
	Login login.Login `json:"login"`
	// Addresses has the addresses that the user has added: "host:port" for a tunnel, or the URL of a reverse proxy.
	Addresses []string `json:"addresses,omitempty"`
	// CACerts is the absolute path of the file that --cacert named at the login, or "".
	CACerts string `json:"ca_certs,omitempty"`
	// Proxy is the URL of the HTTP proxy that carries all requests, or "". It may have a password.
	Proxy string `json:"proxy,omitempty"`
	// LastAddress is the address that responded last. The client tries it first.
	LastAddress string `json:"last_address,omitempty"`
}

// IsURL reports whether an address is the URL of a reverse proxy.
func IsURL(address string) bool { return strings.Contains(address, "://") }

// HasReverseProxy reports whether the user has added the URL of a reverse proxy.
func (c Context) HasReverseProxy() bool { return slices.ContainsFunc(c.Addresses, IsURL) }

// Store is a folder with contexts. Reading never creates it.
type Store struct{ dir string }

// UserStore returns the store of the current user.
func UserStore() (Store, error) {
	dir := os.Getenv("XDG_CONFIG_HOME") // os.UserConfigDir ignores the variable on macOS and Windows.
	if !filepath.IsAbs(dir) {
		var err error
		dir, err = os.UserConfigDir()
		if err != nil {
			return Store{}, fmt.Errorf("cannot find the folder for contexts (saved logins): %w; set XDG_CONFIG_HOME "+
				"to an absolute path", err)
		}
	}
	return Store{dir: filepath.Join(dir, "supvisors")}, nil
}

// CheckName returns an error unless name can be the name of a context.
func CheckName(name string) error {
	isInvalid := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}
	if len(name) > maxNameLength || strings.HasPrefix(name, login.Prefix) || secret.HasCredential(name) {
		return fmt.Errorf("the name of a context has at most %d bytes, and is not a login string", maxNameLength)
	}
	if !filepath.IsLocal(name) || name[0] == '.' || strings.ContainsFunc(name, isInvalid) {
		return fmt.Errorf("%q cannot be the name of a context: use letters, digits, '.', '_' and '-'", name)
	}
	return nil
}

func (s Store) path(name string) string { return filepath.Join(s.dir, name+contextSuffix) }

// Names returns the names of all contexts.
func (s Store) Names() ([]string, error) {
	entries, err := os.ReadDir(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var names []string
	for _, entry := range entries {
		if name, ok := strings.CutSuffix(entry.Name(), contextSuffix); ok && CheckName(name) == nil {
			names = append(names, name)
		}
	}
	return names, err
}

// Current returns the name of the current context, or "" if there is none.
func (s Store) Current() (string, error) {
	path := filepath.Join(s.dir, currentFile)
	// A service often inherits the HOME of another user, which it cannot enter. It has no context then.
	if _, err := os.Lstat(path); err != nil {
		return "", nil
	}
	data, err := os.ReadFile(path)
	return strings.TrimSpace(string(data)), err
}

// SetCurrent makes a context the current one.
func (s Store) SetCurrent(name string) error {
	return s.replaceFile(filepath.Join(s.dir, currentFile), []byte(name))
}

// Load reads a context.
func (s Store) Load(name string) (Context, error) {
	if err := CheckName(name); err != nil {
		return Context{}, err
	}
	data, err := os.ReadFile(s.path(name))
	if err != nil {
		return Context{}, explainMissing(name, err)
	}
	var c Context
	if err := json.Unmarshal(data, &c); err != nil || !c.Login.IsValid() {
		return Context{}, fmt.Errorf("%s is damaged: run supervisorctl logout %s, and log in again", s.path(name), name)
	}
	return c, nil
}

// Save creates or replaces a context.
func (s Store) Save(name string, c Context) error {
	if err := CheckName(name); err != nil {
		return err
	}
	data, err := json.MarshalIndent(c, "", "\t")
	if err != nil {
		return err
	}
	return s.replaceFile(s.path(name), data)
}

// Update saves what a client has learned, unless the user has meanwhile logged out or logged in again. It keeps the
// revoked keys that other clients have saved.
func (s Store) Update(name string, c Context) error {
	saved, err := s.Load(name)
	if err != nil || saved.Login.Token != c.Login.Token {
		return err
	}
	if !slices.Equal(c.Addresses, saved.Addresses) {
		c.LastAddress = saved.LastAddress
	}
	c.Addresses = saved.Addresses
	c.Proxy = saved.Proxy
	c.CACerts = saved.CACerts
	c.Login.Trust = c.Login.Trust.WithRevoked(saved.Login.Trust.Revoked)
	return s.Save(name, c)
}

// Remove deletes a context. If it was the current one, no context is current afterwards.
func (s Store) Remove(name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	current, err := s.Current()
	if err == nil && current == name {
		err = os.Remove(filepath.Join(s.dir, currentFile))
	}
	if err != nil {
		return err
	}
	return explainMissing(name, os.Remove(s.path(name)))
}

func explainMissing(name string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("there is no context %s: supervisorctl context lists them", name)
	}
	return err
}

// replaceFile atomically writes a text file with mode 0600.
func (s Store) replaceFile(path string, text []byte) error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(s.dir, ".new-")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = fmt.Fprintf(file, "%s\n", text)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
