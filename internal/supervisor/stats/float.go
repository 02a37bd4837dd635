package stats

import (
	"bytes"
	"math"
	"strconv"
)

// Float is a number that is always encoded as floating point in JSON, so 0 becomes 0.0. All values in this
// package are finite.
type Float float64

// MarshalJSON returns the shortest text that parses back to the same number. The text has a decimal point or,
// for very large and very small numbers, an exponent.
func (f Float) MarshalJSON() ([]byte, error) {
	if size := math.Abs(float64(f)); size != 0 && (size < 1e-4 || size >= 1e16) {
		return strconv.AppendFloat(nil, float64(f), 'e', -1, 64), nil
	}
	text := strconv.AppendFloat(nil, float64(f), 'f', -1, 64)
	if !bytes.ContainsRune(text, '.') {
		text = append(text, ".0"...)
	}
	return text, nil
}

// percent returns part as a percentage of the total, or 0 if the total is not positive.
func percent(part, total float64) Float {
	if total <= 0 {
		return 0
	}
	return Float(100 * part / total)
}

// Solaris converts a CPU load from percent of one core to percent of all cores (stats_irix_mode = false).
func Solaris(irix Float, cores int) Float {
	return irix / Float(max(1, cores))
}
