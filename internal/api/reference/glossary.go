package reference

import (
	_ "embed"
	"iter"
	"strings"
)

// A glossary is a text that consists of blocks, which empty lines separate. A block first lists its subjects, such as
// methods. Each indented line after that has a term and its meaning for all these subjects. A subject may appear in
// several blocks. Lines that begin with # are comments.
type glossary string

var (
	//go:embed members.txt
	memberGlossary glossary
	//go:embed faults.txt
	faultGlossary glossary
)

// A definition is the meaning of a term for one subject.
type definition struct {
	subject, term, meaning string
}

// all yields the definitions in the order of the text.
func (g glossary) all() iter.Seq[definition] {
	return func(yield func(definition) bool) {
		var subjects []string
		for line := range strings.Lines(string(g)) {
			switch line[0] {
			case '#':
			case '\n':
				subjects = subjects[:0]
			case ' ':
				term, meaning, _ := strings.Cut(strings.TrimSpace(line), " ")
				for _, subject := range subjects {
					if !yield(definition{subject: subject, term: term, meaning: strings.TrimSpace(meaning)}) {
						return
					}
				}
			default:
				subjects = append(subjects, strings.Fields(line)...)
			}
		}
	}
}

// lookup returns the meanings of a subject's terms. It joins the meanings of a term that is defined more than once.
func (g glossary) lookup(subject string) map[string]string {
	meanings := map[string]string{}
	for d := range g.all() {
		if d.subject != subject {
			continue
		}
		if meanings[d.term] != "" {
			meanings[d.term] += "; or "
		}
		meanings[d.term] += d.meaning
	}
	return meanings
}
