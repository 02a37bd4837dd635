package dashboard

import "bytes"

// blankComments empties the lines of a script or style sheet that hold only a comment, which no browser needs. The
// line numbers in a stack trace thus stay those of the source. No line of a template literal may begin like a comment.
func blankComments(source []byte) (served []byte) {
	for len(source) > 0 {
		if length := measureComment(source); length > 0 {
			served = append(served, bytes.Repeat([]byte("\n"), bytes.Count(source[:length], []byte("\n")))...)
			source = source[length:]
		}
		line, rest, _ := bytes.Cut(source, []byte("\n"))
		served = append(append(served, line...), '\n')
		source = rest
	}
	return served
}

// measureComment returns the length of the comment with which source begins, including its indentation, or 0.
func measureComment(source []byte) int {
	switch text := bytes.TrimLeft(source, " "); {
	case bytes.HasPrefix(text, []byte("//")):
		line, _, _ := bytes.Cut(source, []byte("\n"))
		return len(line)
	case bytes.HasPrefix(text, []byte("/*")):
		_, rest, _ := bytes.Cut(text[len("/*"):], []byte("*/"))
		return len(source) - len(rest)
	}
	return 0
}
