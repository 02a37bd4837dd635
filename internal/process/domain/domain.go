package domain

import (
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"
	"unicode"
)

const (
	// MaxNamesInApp and MaxNamesInCluster limit the number of different names.
	MaxNamesInApp     = 100
	MaxNamesInCluster = 500
	// MaxEntries limits the entries of an app, because one name can have many paths.
	MaxEntries = 1000

	maxNameLength  = 253
	maxLabelLength = 63
	maxPathLength  = 255
)

// Entry is one entry of the option domain or redirect_from.
type Entry struct {
	// Name is a host name or a wildcard such as *.example.com, in lower case and without a final dot.
	Name string `json:"name"`
	// Path is empty if the entry covers the whole name. Otherwise it is a clean path that begins with a slash, does
	// not end with one, and has no percent escapes.
	Path string `json:"path,omitempty"`
	// IsPlain is true for http://. Such an entry needs no certificate, and its requests are not redirected.
	IsPlain bool `json:"plain,omitempty"`
	// RedirectTo is the name to which an entry of redirect_from redirects.
	RedirectTo string `json:"redirect_to,omitempty"`
}

// Scheme returns "http" or "https".
func (e Entry) Scheme() string {
	if e.IsPlain {
		return "http"
	}
	return "https"
}

// URL returns the entry with its scheme, such as "https://shop.example.com/api".
func (e Entry) URL() string { return e.Scheme() + "://" + e.Location() }

// Location returns the name and the path. Entries with the same location claim the same requests.
func (e Entry) Location() string { return e.Name + e.Path }

// Names returns the different names of the entries, in the order of their first occurrence.
func Names(entries []Entry) (names []string) {
	for _, e := range entries {
		if !slices.Contains(names, e.Name) {
			names = append(names, e.Name)
		}
	}
	return names
}

// ParseList parses entries that are separated by commas or line ends. It skips empty ones.
func ParseList(text string) (entries []Entry, err error) {
	seen := map[string]bool{}
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == '\n' }) {
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}
		e, err := Parse(item)
		switch {
		case err != nil:
			return nil, err
		case seen[e.Location()]:
			return nil, fmt.Errorf("%s occurs twice: remove one of the two entries", e.Location())
		case len(entries) == MaxEntries:
			return nil, fmt.Errorf("there are more than %d entries: use fewer paths", MaxEntries)
		}
		seen[e.Location()] = true
		entries = append(entries, e)
	}
	return entries, nil
}

// Parse parses one entry. The error quotes the entry and names a remedy.
func Parse(text string) (Entry, error) {
	e, err := parse(text)
	if err != nil {
		return Entry{}, fmt.Errorf("%.300q %w", text, err)
	}
	return e, nil
}

// parse returns errors that continue a sentence whose subject is the entry.
func parse(text string) (e Entry, err error) {
	if strings.ContainsFunc(text, unicode.IsSpace) {
		return e, errors.New("contains a space: separate entries with commas")
	}
	if scheme, rest, hasScheme := strings.Cut(text, "://"); hasScheme {
		scheme = strings.ToLower(scheme)
		if scheme != "http" && scheme != "https" {
			return e, errors.New("has an unknown scheme: write only the name, or put http:// before it for plain HTTP")
		}
		e.IsPlain = scheme == "http"
		text = rest
	}
	name, rest, _ := strings.Cut(text, "/")
	name = strings.TrimSuffix(name, ".")
	if err := checkName(name); err != nil {
		return e, err
	}
	e.Name = strings.ToLower(name)
	e.Path = strings.TrimRight("/"+rest, "/")
	return e, checkPath(e.Path)
}

func checkName(name string) error {
	exact := strings.TrimPrefix(name, wildcardPrefix)
	labels := strings.Split(exact, ".")
	_, addressErr := netip.ParseAddr(strings.Trim(name, "[]"))
	_, port, _ := strings.Cut(name, ":")
	switch {
	case strings.Contains(exact, "*"):
		return errors.New("is not a valid wildcard: replace only the whole first label, as in *.example.com")
	case addressErr == nil || isNumber(labels[len(labels)-1]): // Browsers also read 127.1 as an address.
		return errors.New("is an IP address: use a name such as shop.example.com")
	case isNumber(port):
		return errors.New("has a port: remove it, and set the ports in the [ingress] section of each node")
	case strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }):
		return errors.New("has characters outside ASCII: write the name in Punycode, which begins with xn--")
	case len(name) > maxNameLength || slices.ContainsFunc(labels, isInvalidLabel):
		return errors.New("is not a valid name: use letters, digits, hyphens and dots, as in shop.example.com")
	}
	return nil
}

func isInvalidLabel(label string) bool {
	return label == "" || len(label) > maxLabelLength || strings.Trim(label, "-") != label || !consistsOf(label, "-")
}

func checkPath(p string) error {
	switch {
	case p == "":
	case len(p) > maxPathLength:
		return fmt.Errorf("has a path of more than %d characters: use a shorter one", maxPathLength)
	case strings.Contains(p, "*"):
		return errors.New("has a wildcard in its path: remove it, because a path also covers everything below it")
	case path.Clean(p) != p || !consistsOf(p, "/-._~!$&'()+;=:@"):
		return errors.New("has an invalid path: use a path such as /api/v1, without a query, escapes or dot segments")
	}
	return nil
}

func isNumber(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// consistsOf reports whether s has only ASCII letters, digits and the given punctuation.
func consistsOf(s, punctuation string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool {
		isAlphanumeric := r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
		return !isAlphanumeric && !strings.ContainsRune(punctuation, r)
	})
}
