package dashboard

import "testing"

func TestBlankComments(t *testing.T) {
	for source, want := range map[string]string{
		"  // a\nb();\n":                  "\nb();\n",
		"/**\n * a\n */\nb();\n":          "\n\n\nb();\n",
		"/** a */ b();\n":                 " b();\n",
		"a('http://b', '/*');\n  * c;\n":  "a('http://b', '/*');\n  * c;\n",
		"// a /*\n* { margin: 0; }\n// b": "\n* { margin: 0; }\n\n",
	} {
		if got := string(blankComments([]byte(source))); got != want {
			t.Errorf("blankComments(%q) = %q, want %q", source, got, want)
		}
	}
}
