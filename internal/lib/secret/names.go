package secret

import (
	"regexp"
	"slices"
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
func IsPasswordName(name string) bool { return hasSecretStem(name) && passwordName().MatchString(name) }

// IsSuspectName reports whether a variable with this name may hold a secret. It accepts more names than
// [IsPasswordName] and suits masking, where a miss is a leak.
func IsSuspectName(name string) bool {
	return hasSecretStem(name) && (passwordName().MatchString(name) || suspectName().MatchString(name))
}

// Each name that passwordName or suspectName matches contains one of the secretStems.
var secretStems = []string{"PASS", "PW", "SECRET", "TOKEN", "KEY", "CREDENTIAL"}

// hasSecretStem reports whether text may contain such a name. It is much faster than the regular expressions, which
// matters when the environments of all processes are searched before an upgrade in place.
func hasSecretStem(text string) bool {
	text = strings.ToUpper(text)
	return slices.ContainsFunc(secretStems, func(stem string) bool { return strings.Contains(text, stem) })
}

// HasURLPassword reports whether text contains a URL with a password.
func HasURLPassword(text string) bool {
	return strings.Contains(text, "://") && urlPassword().MatchString(text)
}
