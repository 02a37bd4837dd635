package secret

import (
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
)

// URL is an address that is itself a credential, such as a webhook. Only its scheme, host and port are printed,
// because the login, the path, the query and the fragment may each hold the secret.
type URL string

// Reveal returns the whole address.
func (u URL) Reveal() string { return string(u) }

// String returns the scheme and the host, followed by "/***" if the address has any other part. It returns [Mask] for
// a text that is not an absolute URL, and "" if u is empty.
func (u URL) String() string {
	if u == "" {
		return ""
	}
	parsed, err := url.Parse(string(u))
	if err != nil || parsed.Scheme == "" || parsed.Host == "" {
		return Mask
	}
	if u.HasMisreadLogin() {
		return parsed.Scheme + "://" + Mask
	}
	origin := parsed.Scheme + "://" + parsed.Host
	if string(u) == origin || string(u) == origin+"/" {
		return string(u)
	}
	return origin + "/" + Mask
}

// HasMisreadLogin reports whether the host and the port of the address are probably the beginning of a login, as in
// http://user:2024/word@host. They are then secret too.
func (u URL) HasMisreadLogin() bool {
	_, rest, _ := strings.Cut(string(u), "://")
	return hasMisreadLogin(rest)
}

// Format implements [fmt.Formatter]. Every verb formats the redacted address.
func (u URL) Format(f fmt.State, verb rune) { fmt.Fprintf(f, fmt.FormatString(f, verb), u.String()) }

// LogValue implements [slog.LogValuer].
func (u URL) LogValue() slog.Value { return slog.StringValue(u.String()) }

// MarshalText implements [encoding.TextMarshaler]. It returns the redacted address.
func (u URL) MarshalText() ([]byte, error) { return []byte(u.String()), nil }

// StripURL returns the cause of the [*url.Error] in err, and so drops the URL that net/http and net/url put
// into their error messages. Call it before wrapping the error, because the messages of outer errors are
// dropped too. StripURL returns any other error, and nil, unchanged.
func StripURL(err error) error {
	for {
		urlErr, ok := errors.AsType[*url.Error](err)
		if !ok {
			return err
		}
		err = urlErr.Err
	}
}
