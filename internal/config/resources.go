package config

import (
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// parseLimit parses a resource limit, written SOFT[:HARD]. A single value sets both limits.
func parseLimit(text string) (l process.Limit, err error) {
	one := func(text string) (uint64, error) {
		if strings.EqualFold(strings.TrimSpace(text), "unlimited") {
			return process.Unlimited, nil
		}
		n, err := parseSize(text)
		return uint64(n), err
	}
	soft, hard, two := strings.Cut(text, ":")
	l.Soft, err = one(soft)
	if err == nil && two {
		l.Hard, err = one(hard)
	} else {
		l.Hard = l.Soft
	}
	switch {
	case err != nil:
		err = fmt.Errorf("%q is not SOFT or SOFT:HARD, each a number, a size such as 64MB, or unlimited", text)
	case l.Soft > l.Hard:
		err = fmt.Errorf("%q has a soft limit above the hard one", text)
	}
	return l, err
}

// parseMemory parses a memory size such as 512MB. The size must be positive.
func parseMemory(text string) (int64, error) {
	n, err := parseSize(text)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("%q is not a size such as 512MB", text)
	}
	return n, nil
}

// parseSize is like ini.ByteSize, but also accepts suffixes without "B", as in 64M, and rejects negative sizes.
func parseSize(text string) (int64, error) {
	text = strings.ToUpper(strings.TrimSpace(text))
	if strings.HasSuffix(text, "K") || strings.HasSuffix(text, "M") || strings.HasSuffix(text, "G") {
		text += "B"
	}
	n, err := ini.ByteSize(text)
	if err == nil && n < 0 {
		err = fmt.Errorf("%d must not be negative", n)
	}
	return n, err
}

// numberParser returns a parser for integers within an inclusive range.
func numberParser(least, most int) func(string) (*int, error) {
	return func(text string) (*int, error) {
		n, err := ini.Int(text)
		if err != nil || n < least || n > most {
			return nil, fmt.Errorf("%q is not a whole number from %d to %d", text, least, most)
		}
		return &n, nil
	}
}
