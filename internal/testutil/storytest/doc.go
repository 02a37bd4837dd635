// Package storytest has what the simulations share: their flags, and the files in which they keep stories.
//
// A seed means another story whenever the generator changes. A story that has revealed a bug is therefore stored as
// data, in a JSON file below testdata.
package storytest
