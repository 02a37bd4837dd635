package markup

import "testing"

func TestAdd(t *testing.T) {
	var p Page
	p.Add("<p>\n")
	p.Add(`<a title="{}">{}</a>{}`, `"><script>`, "{}&", "'")
	if got, want := p.String(), "<p>\n<a title=\"&#34;&gt;&lt;script&gt;\">{}&amp;</a>&#39;"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
