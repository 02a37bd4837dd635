package notify

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"unicode"
)

// maxText bounds the text of a message, in bytes: Discord refuses more than 2,000 characters, Telegram more than 4,096.
const maxText = 1900

// maxEvidenceLines limits the evidence of one problem in the text of a message.
const maxEvidenceLines = 12

// message is the JSON body that a receiver gets. Chat services display its Text.
type message struct {
	Text   string  `json:"text"`
	Node   string  `json:"node"`
	Events []event `json:"events"`
}

// textFormat says how the text of a message is written for one kind of receiver.
type textFormat struct {
	// clean turns any text into a single line.
	clean func(string) string
	// fence is the line before and after the evidence of a problem, or "" for none.
	fence string
}

var (
	plainFormat = textFormat{clean: plainText}
	// chatFormat puts evidence into a code block. Slack, Mattermost, Rocket.Chat and Discord all accept this fence.
	chatFormat = textFormat{clean: chatText, fence: "```"}
)

// newMessage lists as many events as fit into maxText, and counts the rest.
func newMessage(node string, b batch, format textFormat) message {
	b.records = b.records[:min(len(b.records), maxEvents)]
	// A message about problems begins with the first one, because a chat shows that line as the preview.
	text, command := "", "doctor"
	if len(b.records) == 0 || b.records[0].Problem == nil {
		text, command = format.clean(node)+": ", "history"
		if b.count > 1 {
			text += fmt.Sprintf("%d events\n", b.count)
		}
	}
	more := func(n int) string { return fmt.Sprintf("and %d more: supervisorctl %s", n, command) }
	room := maxText - len(text) - len(more(b.count))
	var lines []string
	for _, r := range b.records {
		headline := r.headline()
		if text == "" && !r.hasHeadline {
			headline = node + ": " + headline // Such a text may not say which node it is about.
		}
		line := format.clean(headline)
		for cut := []rune(headline); len(lines) == 0 && len(line) > room && len(cut) > 0; {
			cut = cut[:len(cut)/2]
			line = format.clean(string(cut)) + "…"
		}
		room -= len(line) + 1
		if room < 0 {
			break
		}
		lines = append(lines, line)
	}
	for i := range lines {
		details := formatDetails(&b.records[i], room, format)
		lines[i] += details
		room -= len(details)
	}
	if left := b.count - len(lines); left > 0 {
		lines = append(lines, more(left))
	}
	return message{Text: text + strings.Join(lines, "\n"), Node: node, Events: b.records}
}

// formatDetails returns the lines below the headline of an event, with as much evidence as fits into room bytes.
func formatDetails(e *event, room int, format textFormat) string {
	for evidence := maxEvidenceLines; evidence >= 0; evidence-- {
		var text strings.Builder
		for _, line := range e.detailLines(evidence, format) {
			text.WriteString("\n" + line)
		}
		if text.Len() <= room {
			return text.String()
		}
	}
	return ""
}

func (m message) json() []byte {
	data, _ := json.Marshal(m) // Strings and numbers always marshal.
	return data
}

// plainText replaces control characters and line separators with spaces. Events can contain untrusted text,
// such as a login name.
func plainText(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' {
			return ' '
		}
		return r
	}, text)
}

var (
	// entities escapes the characters that Slack treats as markup, and breaks up Markdown's links and images. It also
	// breaks up runs of backticks, which could open or close a code block.
	entities = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "](", "]\u200b(", "``", "`\u200b`")
	everyone = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)@(everyone|here|channel|all)\b`) })
)

// chatText is like plainText, but also escapes chat markup and defuses mentions such as @everyone.
func chatText(text string) string {
	return entities.Replace(everyone().ReplaceAllString(plainText(text), "@\u200b$1"))
}
