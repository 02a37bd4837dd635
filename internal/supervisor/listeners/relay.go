package listeners

import "strings"

// formatRelayed formats a listener's result as the result handler of the Python package supervisor-stdout does.
// If the result is a complete PROCESS_LOG event, each line is prefixed with the process name and the channel.
// Any other text is returned without a prefix.
func formatRelayed(result string) []byte {
	if result == "" {
		return nil
	}
	header, text, _ := strings.Cut(result, "\n")
	var process, channel string
	for _, token := range strings.Fields(header) {
		switch key, value, _ := strings.Cut(token, ":"); key {
		case "processname":
			process = value
		case "channel":
			channel = value
		}
	}
	prefix := ""
	if process != "" && channel != "" {
		prefix = process + " " + channel + " | "
	} else {
		text = result
	}
	var out strings.Builder
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
		out.WriteString(prefix)
		out.WriteString(line)
		out.WriteByte('\n')
	}
	return []byte(out.String())
}
