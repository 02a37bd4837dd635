package process

import (
	"errors"
	"fmt"
	"net/textproto"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// Header is a header of an HTTP check. Its value may be a credential, so it is stored and masked like a variable.
type Header = EnvVar

var (
	// headerStart matches the name of a header and the separator that follows it.
	headerStart = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\s*([A-Za-z][\w-]*)\s*([:=])\s*`) })
	hostValue   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w.:\[\]-]+$`) })
)

// ParseHeaders parses the check_headers option: entries of the form "Name: value" or Name=value, separated by line
// breaks or commas. A value may be quoted. Errors never quote a value.
func ParseHeaders(text string) ([]Header, error) {
	var headers []Header
	for line := range strings.Lines(text) {
		for line = strings.TrimSpace(line); line != ""; {
			header, rest, err := cutHeader(line)
			if err == nil {
				err = validateHeader(header, headers)
			}
			if err != nil {
				return nil, fmt.Errorf("header %d: %w", len(headers)+1, err)
			}
			headers = append(headers, header)
			line = rest
		}
	}
	return headers, nil
}

// cutHeader returns the first header of a line, and the text after the comma that ends it.
func cutHeader(line string) (header Header, rest string, err error) {
	start := headerStart().FindStringSubmatch(line)
	if start == nil {
		return Header{}, "", errors.New("write NAME: VALUE, such as Host: shop.example.com")
	}
	value, rest, err := cutHeaderValue(line[len(start[0]):], start[2])
	name := textproto.CanonicalMIMEHeaderKey(start[1])
	return Header{Name: name, Value: secret.String(strings.TrimSpace(value))}, rest, err
}

// cutHeaderValue splits text after the value with which it begins. Many values contain commas, so a comma ends an
// unquoted value only at the end of the line, or before another name with the same separator.
func cutHeaderValue(text, separator string) (value, rest string, err error) {
	if strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "'") {
		value, rest, isClosed := strings.Cut(text[1:], text[:1])
		rest, hasComma := strings.CutPrefix(strings.TrimSpace(rest), ",")
		if !isClosed || rest != "" && !hasComma {
			return "", "", errors.New("put the quotes around the whole value")
		}
		return value, rest, nil
	}
	for i, r := range text {
		if r != ',' {
			continue
		}
		if next := headerStart().FindStringSubmatch(text[i+1:]); next != nil && next[2] == separator {
			return text[:i], text[i+1:], nil
		}
	}
	return strings.TrimSuffix(text, ","), "", nil
}

func validateHeader(h Header, earlier []Header) error {
	switch {
	case slices.Contains([]string{"Connection", "Content-Length", "Trailer", "Transfer-Encoding"}, h.Name):
		return fmt.Errorf("a check cannot set %s: remove it", h.Name)
	case slices.ContainsFunc(earlier, func(other Header) bool { return other.Name == h.Name }):
		return errors.New("an earlier header has the same name: remove one")
	case strings.ContainsFunc(h.Value.Reveal(), unicode.IsControl):
		return errors.New("the value has a control character: remove it")
	case h.Name == "Host" && !hostValue().MatchString(h.Value.Reveal()):
		return errors.New("write Host: NAME or Host: NAME:PORT, without a scheme or a path")
	}
	return nil
}
