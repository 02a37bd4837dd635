package ops

import "fmt"

// FormatSize formats a number of bytes, such as "162 MB". As in the configuration, a MB has 1024 KB.
func FormatSize(bytes float64) string {
	switch {
	case bytes >= 1<<40:
		return fmt.Sprintf("%.1f TB", bytes/(1<<40))
	case bytes >= 1<<30:
		return fmt.Sprintf("%.1f GB", bytes/(1<<30))
	case bytes >= 1<<20:
		return fmt.Sprintf("%.0f MB", bytes/(1<<20))
	}
	return fmt.Sprintf("%.0f KB", bytes/(1<<10))
}
