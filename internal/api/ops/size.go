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

// FormatShortSize is like FormatSize, but the result is one word, such as "1.5M" or "42B".
func FormatShortSize(bytes float64) string {
	units := "BKMGT"
	i := 0
	for ; bytes >= 1024 && i < len(units)-1; i++ {
		bytes /= 1024
	}
	if i == 0 || bytes >= 10 {
		return fmt.Sprintf("%.0f%c", bytes, units[i])
	}
	return fmt.Sprintf("%.1f%c", bytes, units[i])
}
