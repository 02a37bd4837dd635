package secret

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// These prefixes make the credentials that the daemon issues recognizable to people and to secret scanners.
const (
	TokenPrefix     = "svt_"
	LoginPrefix     = "svc_"
	JoinTokenPrefix = "svj_"
)

// A credentialForm is a prefix, and a regular expression for the rest of a credential. The expression also matches a
// credential that has lost its end, but not a name such as svc_payment_gateway_worker.
type credentialForm struct{ prefix, rest string }

// encodedObject matches a JSON object in base64, which begins with "eyJ", or a word that is too long for a name.
const encodedObject = `(?:eyJ[\w-]{16,}|[\w-]{64,})`

// credentialForms is the only list of the forms of credentials. All redaction derives from it.
var credentialForms = []credentialForm{
	{prefix: TokenPrefix, rest: `[\w-]{32,}`},
	{prefix: LoginPrefix, rest: encodedObject},
	{prefix: JoinTokenPrefix, rest: encodedObject},
}

var credentialPattern = sync.OnceValue(func() *regexp.Regexp {
	var forms []string
	for _, form := range credentialForms {
		forms = append(forms, form.prefix+form.rest)
	}
	return regexp.MustCompile(strings.Join(forms, "|"))
})

// HasCredential reports whether text contains a token, a login string or a join token.
func HasCredential(text string) bool {
	hasPrefix := func(form credentialForm) bool { return strings.Contains(text, form.prefix) }
	return slices.ContainsFunc(credentialForms, hasPrefix) && credentialPattern().MatchString(text)
}

// RedactCredentials replaces each token, login string and join token in text with [Mask]. Users sometimes enter one
// where a name is expected.
func RedactCredentials(text string) string {
	if !HasCredential(text) {
		return text
	}
	return credentialPattern().ReplaceAllLiteralString(text, Mask)
}
