package agent

import "strings"

// isNameRune reports whether r is allowed in a name.
func isNameRune(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' ||
		strings.ContainsRune(` -*+()?&!_.@,:/\`, r)
}

// checkName returns an error if name contains a forbidden character. The error refers to the request field
// named by input.
func checkName(input, name string) error {
	if strings.ContainsFunc(name, func(r rune) bool { return !isNameRune(r) }) {
		return &BadInput{
			Input: input,
			Text:  `only letters, digits, spaces and - * + ( ) ? & ! _ . @ , : / \ are allowed here`,
		}
	}
	return nil
}
