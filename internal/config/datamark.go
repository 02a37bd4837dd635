package config

import "bytes"

// dataMark is a comment that the daemon appends to its copy of an app's file when it accepts a version. The rules for
// declared data and for an Inheritance apply only to versions with the mark, so an app changes at its next deploy, and
// not when its node is upgraded. Releases without those rules ignore the comment. The mark is a stored format, and must
// not change.
const dataMark = "\n# Supvisors applies its rules for declared data to this version.\n"

func hasDataMark(text []byte) bool { return bytes.Contains(text, []byte(dataMark)) }

// markData returns the text of a valid app file with dataMark.
func markData(text []byte) []byte {
	if hasDataMark(text) {
		return text
	}
	return appendMark(text, dataMark)
}

// WithoutDataMark returns the stored text of an app's file as a release without the rules for declared data has stored
// the same file.
func WithoutDataMark(text []byte) []byte { return bytes.Replace(text, []byte(dataMark), nil, 1) }
