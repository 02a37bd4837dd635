package secret

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
)

var (
	// shortPlainWord matches a password such as "postgres", "Shop" or "1234". Such a word also occurs in paths and
	// names, so a reader could guess the password from a masked path such as /var/lib/***/data.
	shortPlainWord = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([A-Za-z][a-z]{0,9}|[A-Z]{1,10}|[0-9]{1,5})$`)
	})
	// keyText matches text that is long enough for a generated key, and is neither an address nor a sentence.
	keyText = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(base64:)?\w[\w+/=-]{15,}$`) })
	// assignment matches one setting of a connection string or a list of flags, such as password=abc.
	assignment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`([\w.-]+)=([^\s;&'"]+)`) })
)

// FindPasswords returns the texts that a [Hider] must mask to hide the passwords in an environment, whose elements have
// the form NAME=value. A password is the value of a variable that is named like one, or the password within a URL or a
// connection string.
func FindPasswords(environment []string) (texts []String) {
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		if IsPasswordName(name) || isKey(name, value) {
			texts = append(texts, spellPassword(value)...)
		}
		texts = append(texts, findEmbeddedPasswords(value)...)
	}
	return texts
}

// isKey reports whether a variable such as SECRET_KEY_BASE holds a generated key. It checks the value too, because
// similar names such as PASSWORD_FILE and TOKEN_HEADER hold no secret.
func isKey(name, value string) bool {
	return IsSuspectName(name) && keyText().MatchString(value) && strings.ContainsAny(value, "0123456789")
}

// WithEmbeddedPasswords returns the values, and the texts that hide the passwords of their URLs and connection strings.
// A driver may print such a password alone, or in another URL. The result is sorted and has no duplicates.
func WithEmbeddedPasswords(values []String) []String {
	all := slices.Clone(values)
	for _, value := range values {
		all = append(all, findEmbeddedPasswords(value.Reveal())...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func findEmbeddedPasswords(value string) (texts []String) {
	for _, address := range strings.Split(value, "://")[1:] {
		for _, password := range findURLPasswords(address) {
			texts = append(texts, spellPassword(password)...)
		}
	}
	if !strings.Contains(value, "=") || !hasSecretStem(value) {
		return texts
	}
	for _, match := range assignment().FindAllStringSubmatch(value, -1) {
		if IsPasswordName(match[1]) {
			texts = append(texts, spellPassword(match[2])...)
		}
	}
	return texts
}

// findURLPasswords returns the password of a URL that is given without its scheme and "://". If the password may
// contain a "/", "?" or "#" that is not escaped, the result has both readings.
func findURLPasswords(address string) (passwords []string) {
	readings := []string{cutAtAny(address, " \t\n/?#"), cutAtAny(address, " \t\n")}
	for _, text := range slices.Compact(readings) {
		end := strings.LastIndexByte(text, '@')
		if end < 0 {
			continue
		}
		user, password, hasPassword := strings.Cut(text[:end], ":")
		if hasPassword && !strings.ContainsAny(user, "/[") {
			passwords = append(passwords, password)
		}
	}
	return passwords
}

// cutAtAny returns the text before the first of the given characters.
func cutAtAny(text, characters string) string {
	if i := strings.IndexAny(text, characters); i >= 0 {
		return text[:i]
	}
	return text
}

// spellPassword returns the forms in which a program may print a password: as it is, percent-decoded and
// percent-encoded. A password that is too plain to be masked everywhere is masked only in the login of a URL.
func spellPassword(password string) (texts []String) {
	if password == "" {
		return nil
	}
	decoded, err := url.PathUnescape(password)
	if err != nil {
		decoded = password
	}
	forms := []string{password}
	for _, text := range slices.Compact([]string{password, decoded}) {
		forQuery := url.QueryEscape(text)
		forLogin := strings.TrimPrefix(url.UserPassword("", text).String(), ":")
		forms = append(forms, text, forQuery, strings.ReplaceAll(forQuery, "+", "%20"), forLogin)
	}
	slices.Sort(forms)
	for _, form := range slices.Compact(forms) {
		if shortPlainWord().MatchString(form) || !isMaskable(form) {
			form = ":" + form + "@"
		}
		texts = append(texts, String(form))
	}
	return texts
}

// maskFor returns the replacement of a text. It keeps the delimiters of a password in the login of a URL.
func maskFor(text string) string {
	if strings.HasPrefix(text, ":") && strings.HasSuffix(text, "@") {
		return ":" + Mask + "@"
	}
	return Mask
}
