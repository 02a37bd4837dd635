package envfile

// strictTexts rewords the warnings of Parse for a reader that refuses the file.
var strictTexts = map[string]string{
	textNoAssignment: "the line is not NAME=value: correct it, or begin it with #",
	textBadQuotes: "the value has no closing quote, or text follows that quote: " +
		`close the quote, and write a double quote inside the value as \"`,
	textContinuation: "the value ends with a backslash, which does not join lines: put the value in single quotes",
	textNotUTF8:      "the line is not UTF-8: save the file as UTF-8, or pass a binary value to secret set",
}

// ParseStrictly is like Parse, for a caller that uses no variable of a file that has mistakes.
func ParseStrictly(text string) (variables []Variable, mistakes []Warning) {
	variables, mistakes = Parse(text)
	for i, mistake := range mistakes {
		if strict, ok := strictTexts[mistake.Text]; ok {
			mistakes[i].Text = strict
		}
	}
	return variables, mistakes
}
