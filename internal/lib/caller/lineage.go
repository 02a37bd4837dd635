package caller

// A TokenID identifies one token among all that have had its name.
type TokenID struct {
	Name string `json:"name"`
	// Issued is when the token was stored, in Unix nanoseconds. It grows with each use of the name.
	Issued int64 `json:"issued"`
}

// A Lineage lists the token that has made a credential, then the token that has made that token, and so on. It is
// empty for a credential that a user has made.
type Lineage []TokenID
