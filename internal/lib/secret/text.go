package secret

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

var (
	// plainAuthority matches the beginning of a URL that has a host and perhaps a port, but no login.
	plainAuthority = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(\[[^\]@]*\]|[^:@/?#]*)(:[0-9]+)?(/|$)`)
	})
	// loginWithSlash is applied to the part of a URL after "://". It matches a login that contains a slash, and
	// whose beginning could therefore be mistaken for a host. There are two forms: a password that starts with
	// digits and looks like a port ("user:123/abc@host"), and a token without dots before the slash
	// ("abc/def@host").
	loginWithSlash = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[^:@/?#\[]*:[0-9]+[/?#].*@|^[^.:@/?#\[]+/[^?#]*@`)
	})
	// userPage is applied to the part of a URL after "://". It matches addresses such as "host/users/@me",
	// where the only "@" starts the last path element and so does not indicate a login.
	userPage = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[^@]*/@\w+$`) })
	// bareLogin matches user:password@ in an address that lacks its scheme.
	bareLogin = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[^'"=@]*:.*@`) })
	// bareQuery matches the query of an address that lacks its scheme. The first group is the part before it.
	bareQuery = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(\w/[^?]*\?)[\w.-]+=[^'"]*`) })
	// nonSpace matches a run of characters other than white space.
	nonSpace = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\S+`) })
	// webPath matches a web address. The first group is the part before the path.
	webPath = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)(https?://[^/\s'"]+/)[^\s'"]+`) })
	// authHeader matches an HTTP header with a credential. The first group is the part before the value.
	authHeader = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)((?:authorization|cookie|-token|-key): *)[^'"\n]+`)
	})
	// shellWord matches one word of a command line. A quote that is never closed counts as an ordinary character.
	shellWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?:"[^"]*"|'[^']*'|\\.|\S)+`) })
)

// passwordFlags maps common programs to the short flag that passes them a password.
var passwordFlags = map[string]string{
	"mariadb": "-p", "mariadb-admin": "-p", "mongosh": "-p", "mysql": "-p", "mysqladmin": "-p", "mysqldump": "-p",
	"redis-cli": "-a", "sshpass": "-p", "valkey-cli": "-a",
}

// RedactURLs masks the login, the query and the fragment of each URL in text. It keeps the path, so it suits
// addresses such as that of a health check. The URLs need not be valid, and may lack their scheme.
func RedactURLs(text string) string {
	if !strings.ContainsAny(text, ":?") {
		return text
	}
	return nonSpace().ReplaceAllStringFunc(text, func(word string) string {
		start := strings.Index(word, "://")
		if start < 0 {
			return redactBareAddress(word)
		}
		end := max(start+len("://"), len(strings.TrimRight(word, `'",;:)`)))
		return redactBareAddress(word[:start]) + redactAddress(word[start:end]) + word[end:]
	})
}

// redactBareAddress redacts a word without a scheme, such as user:password@host/path?query.
func redactBareAddress(word string) string {
	if !strings.Contains(word, "@sha256:") { // A container image is written name:tag@sha256:digest.
		word = bareLogin().ReplaceAllString(word, Mask+"@")
	}
	return bareQuery().ReplaceAllString(word, "${1}"+Mask)
}

// hasMisreadLogin reports whether a URL, given without its scheme and "://", probably begins with a login that a parser
// takes for the host, because the login has a "/", "?" or "#" that is not escaped.
func hasMisreadLogin(rest string) bool {
	return loginWithSlash().MatchString(rest) && !userPage().MatchString(rest)
}

// redactAddress redacts a word that begins with "://". The word may be a list of URLs.
func redactAddress(word string) string {
	var query, maskedQuery string
	if i := strings.IndexAny(word, "?#"); i >= 0 {
		word, query, maskedQuery = word[:i], word[i:], word[i:i+1]+Mask
	}
	parts := strings.Split(word, "://")
	for i, part := range parts {
		switch at := strings.LastIndexByte(part, '@'); {
		case plainAuthority().MatchString(part) && !hasMisreadLogin(part+query):
		case at >= 0:
			parts[i] = Mask + part[at:]
		case strings.Contains(query, "@"): // The "?" or "#" is a character of the password.
			parts[i], maskedQuery = Mask, ""
		}
	}
	return strings.Join(parts, "://") + maskedQuery
}

// RedactCommand masks the secrets that can be recognized in a command line:
//
//   - the parts of URLs that [RedactURLs] masks
//   - the path of each web address, because the address may be a webhook
//   - HTTP headers with credentials
//   - the values of flags and variables that are named like passwords
//   - everything that [RedactIndented] and [RedactCredentials] mask
//
// It cannot recognize a password that is an ordinary argument.
func RedactCommand(line string) string {
	var redactor argRedactor
	return shellWord().ReplaceAllStringFunc(RedactIndented(line), redactor.redact)
}

// RedactArgs is [RedactCommand] for a command that is already split into words. It returns a new slice.
func RedactArgs(args []string) []string {
	var redactor argRedactor
	redacted := slices.Clone(args)
	for i, arg := range args {
		redacted[i] = redactor.redact(arg)
	}
	return redacted
}

// argRedactor redacts the words of one command, in their order.
type argRedactor struct {
	previous string // previous is the word before the current one.
	// passwordFlag is the flag that introduces a password, such as "-p" after the word "mysql". It is set
	// whenever a word names a program in passwordFlags.
	passwordFlag string
	// inVariables is true after the start of an environment option that was indented by mistake, and so became
	// part of the command. All remaining words are masked.
	inVariables bool
}

func (r *argRedactor) redact(word string) string {
	previous := r.previous
	r.previous = word
	if flag, ok := passwordFlags[path.Base(word)]; ok {
		r.passwordFlag = flag
	}
	name, value, isAssignment := strings.Cut(word, "=")
	switch {
	case r.inVariables:
		return Mask
	case name == "environment" && strings.Contains(value, "="):
		r.inVariables = true
		return name + "=" + Mask
	case previous == "environment" && name == "" && isAssignment, strings.HasPrefix(word, "environment:"):
		r.inVariables = true
		return Mask
	case r.takesPassword(previous) && !strings.HasPrefix(word, "--"), isLogin(previous, word):
		return Mask
	case isAssignment && !strings.ContainsAny(name, " /") && (IsPasswordName(name) || isLogin(name, value)):
		return name + "=" + Mask
	case r.passwordFlag != "" && len(word) > len(r.passwordFlag) && strings.HasPrefix(word, r.passwordFlag):
		return r.passwordFlag + Mask
	}
	word = authHeader().ReplaceAllString(RedactCredentials(word), "${1}"+Mask)
	if strings.ContainsAny(word, " \t\n") {
		word = redactScript(word)
	}
	return webPath().ReplaceAllString(RedactURLs(word), "${1}"+Mask)
}

// takesPassword reports whether word is a flag whose value is a password in the next word.
func (r *argRedactor) takesPassword(word string) bool {
	return strings.HasPrefix(word, "-") && !strings.Contains(word, "=") &&
		(word == r.passwordFlag || IsPasswordName(word))
}

// isLogin reports whether a flag and its value have the form of curl's -u user:password.
func isLogin(flag, value string) bool {
	return (flag == "-u" || flag == "--user") && strings.Contains(value, ":") && !strings.Contains(value, "://")
}

// redactScript redacts a word that contains white space, such as the script of sh -c, as a separate command
// line.
func redactScript(word string) string {
	if quote := word[:1]; (quote == `"` || quote == "'") && strings.HasSuffix(word[1:], quote) {
		return quote + RedactCommand(word[1:len(word)-1]) + quote
	}
	if shellWord().FindString(word) == word { // The white space is quoted or escaped within the word.
		return word
	}
	return RedactCommand(word)
}
