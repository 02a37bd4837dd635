package process

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Service is a name and a port under which clients can discover a RUNNING process.
type Service struct {
	Name string `json:"Name"`
	Port int    `json:"Port"`
}

// maxServiceName is the length of the longest label in DNS.
const maxServiceName = 63

// ParseServices parses a comma-separated list of NAME:PORT. An entry without a port uses the port argument, and
// is an error if that is 0.
func ParseServices(text string, port int) (all []Service, err error) {
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == '\n' }) {
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}
		name, digits, given := strings.Cut(item, ":")
		s := Service{Name: name, Port: port}
		if !isServiceName(name) {
			return nil,
				fmt.Errorf("%q is not a valid service name: use 1 to %d lower-case letters, digits and hyphens, "+
					"and begin with a letter", name, maxServiceName)
		}
		if given {
			n, err := strconv.ParseUint(digits, 10, 16)
			s.Port = int(n)
			if err != nil || n == 0 {
				return nil, fmt.Errorf("%q is not a port: use a number from 1 to 65535, and commas between services",
					digits)
			}
		} else if port == 0 {
			return nil, fmt.Errorf("%s has no port: write %[1]s:PORT, or give the program a tcp:// address in sockets",
				name)
		}
		if !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	return all, nil
}

func isServiceName(name string) bool {
	const letters = "abcdefghijklmnopqrstuvwxyz"
	return name != "" && len(name) <= maxServiceName && strings.Contains(letters, name[:1]) &&
		strings.Trim(name, letters+"0123456789-") == ""
}

// JoinServices writes services as ParseServices reads them.
func JoinServices(all []Service) string {
	items := make([]string, len(all))
	for i, s := range all {
		items[i] = s.Name + ":" + strconv.Itoa(s.Port)
	}
	return strings.Join(items, ",")
}
