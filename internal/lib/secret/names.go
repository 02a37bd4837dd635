package secret

import (
	"regexp"
	"strings"
	"sync"
)

var (
	passwordName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(
			`(?i)(PASSWORD|PASSWD|PASSPHRASE|SECRET|TOKEN|(^|[_.-])(PASS|PW)|(API|ACCESS|SECRET|PRIVATE)[_.-]?KEY)$`)
	})
	suspectName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)PASSWORD|PASSWD|SECRET|TOKEN|CREDENTIAL|_KEY$`)
	})
	urlPassword = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`://[^/\s:]*:\S*[^/\s]@`) })
)

// IsPasswordName reports whether a variable or a flag with this name almost certainly holds a password, as DB_PASSWORD
// and --api-key do, and PASSWORD_FILE does not. It suits warnings, where a false alarm is a nuisance.
func IsPasswordName(name string) bool { return passwordName().MatchString(name) }

// IsSuspectName reports whether a variable with this name may hold a secret. It accepts more names than
// [IsPasswordName] and suits masking, where a miss is a leak.
func IsSuspectName(name string) bool { return IsPasswordName(name) || suspectName().MatchString(name) }

// HasURLPassword reports whether text contains a URL with a password.
func HasURLPassword(text string) bool {
	return strings.Contains(text, "://") && urlPassword().MatchString(text)
}
