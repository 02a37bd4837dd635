package notify

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"unicode"

	"github.com/supvisors/supvisors/internal/history"
)

// maxText bounds the text of a message, in bytes: Discord refuses more than 2,000 characters, Telegram more than 4,096.
const maxText = 1900

// message is what a receiver gets. Chats show its text.
type message struct {
	Text   string           `json:"text"`
	Node   string           `json:"node"`
	Events []history.Record `json:"events"`
}

// newMessage tells as many events as its text has room for, and counts the others. clean makes the text of an event one line.
func newMessage(node string, b batch, clean func(string) string) message {
	text := clean(node) + ": "
	if b.count > 1 {
		text += fmt.Sprintf("%d events\n", b.count)
	}
	more := func(n int) string { return fmt.Sprintf("and %d more: supervisorctl history", n) }
	room := maxText - len(text) - len(more(b.count))
	var lines []string
	for _, r := range b.records {
		line := clean(r.Text)
		for cut := []rune(r.Text); len(lines) == 0 && len(line) > room && len(cut) > 0; {
			cut = cut[:len(cut)/2]
			line = clean(string(cut)) + "…"
		}
		room -= len(line) + 1
		if room < 0 {
			break
		}
		lines = append(lines, line)
	}
	if left := b.count - len(lines); left > 0 {
		lines = append(lines, more(left))
	}
	return message{Text: text + strings.Join(lines, "\n"), Node: node, Events: b.records}
}

func (m message) json() []byte {
	data, _ := json.Marshal(m) // texts and numbers always have a form
	return data
}

// plainText keeps a text in its line: a login name may hold anything.
func plainText(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' {
			return ' '
		}
		return r
	}, text)
}

var (
	entities = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;") // as Slack wants them
	everyone = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)@(everyone|here|channel|all)\b`) })
)

// chatText is plainText in which a chat finds no markup, and no word that calls all its members.
func chatText(text string) string {
	return entities.Replace(everyone().ReplaceAllString(plainText(text), "@\u200b$1"))
}
