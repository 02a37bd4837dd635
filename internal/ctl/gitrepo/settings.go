package gitrepo

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// settings is the configuration of a repository, including the user's and the system's. Git writes the first and the
// last part of each key in lower case.
type settings map[string]string

func readSettings(ctx context.Context, dir string) (settings, error) {
	records, err := queryGit(ctx, dir, "", "config", "-z", "--list")
	return parseSettings(records), err
}

func parseSettings(records []string) settings {
	s := settings{}
	for _, record := range records {
		key, value, hasValue := strings.Cut(record, "\n")
		if !hasValue {
			value = "true"
		}
		s[key] = value
	}
	return s
}

// is reports whether a key is set to one of the values, which must be in lower case.
func (s settings) is(key string, values ...string) bool {
	value, isSet := s[key]
	return isSet && slices.Contains(values, strings.ToLower(value))
}

func (s settings) isOn(key string) bool  { return s.is(key, "true", "yes", "on", "1") }
func (s settings) isOff(key string) bool { return s.is(key, "false", "no", "off", "0", "") }

// filterOverrides returns the arguments of git that turn off every filter.
func (s settings) filterOverrides() (args []string, err error) {
	for key := range s {
		if !strings.HasPrefix(key, "filter.") {
			continue
		}
		if strings.Contains(key, "=") {
			return nil, fmt.Errorf("the Git setting %q cannot be turned off: remove = from the filter's name", key)
		}
		args = append(args, "-c", key+"=")
	}
	return args, nil
}
