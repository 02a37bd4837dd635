package agent

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// maxTrusted limits the number of files in the trust store.
const maxTrusted = 256

type trustedBody struct {
	PEM []string `json:"pem"`
}

type certificatesBody struct {
	PEM []certificateBody `json:"pem"`
}

type certificateBody struct {
	ID             string            `json:"id"` // ID is the file name.
	Type           string            `json:"type"`
	Serial         string            `json:"serial_number"`
	Subject        map[string]string `json:"subject_names"`
	HavePrivateKey bool              `json:"have_private_key"`
	NotBefore      time.Time         `json:"not_valid_before"`
	NotAfter       time.Time         `json:"not_valid_after"`
	PublicKey      string            `json:"public_key"` // PublicKey is PEM-encoded.
	Raw            string            `json:"raw"`        // Raw is the content of the file.
}

// listTrusted responds with the names of the valid files in the trust store. With verbose=true, it responds
// with the details of the certificates instead.
func listTrusted(c *call) error {
	verbose, err := c.queryFlag("verbose", false)
	if err != nil {
		return err
	}
	names, err := c.agent.Trusted(c.r.Context())
	if err != nil {
		return err
	}
	files := trustedBody{PEM: []string{}}
	certificates := certificatesBody{PEM: []certificateBody{}}
	for _, name := range names {
		data, err := c.agent.ReadTrusted(c.r.Context(), name)
		if respond.Is[*NotFound](err) {
			continue // The file was removed after it was listed.
		}
		if err != nil {
			return err
		}
		certificate, ok := parsePEM(data)
		if ok {
			files.PEM = append(files.PEM, name)
		}
		if certificate != nil {
			certificates.PEM = append(certificates.PEM, newCertificateBody(name, certificate, data))
		}
	}
	if verbose {
		return c.writeJSON(http.StatusOK, certificates)
	}
	return c.writeJSON(http.StatusOK, files)
}

func newCertificateBody(name string, x *x509.Certificate, data []byte) certificateBody {
	return certificateBody{
		ID:        name,
		Type:      "KeyPairSimple",
		Serial:    colonHex(x.SerialNumber.Bytes()),
		Subject:   subjectNames(&x.Subject),
		NotBefore: x.NotBefore,
		NotAfter:  x.NotAfter,
		PublicKey: string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: x.RawSubjectPublicKeyInfo})),
		Raw:       string(data),
	}
}

func subjectNames(subject *pkix.Name) map[string]string {
	names := map[string]string{"commonName (CN)": subject.CommonName}
	if len(subject.Organization) > 0 {
		names["organizationName (O)"] = strings.Join(subject.Organization, ", ")
	}
	return names
}

// colonHex formats data as hex bytes separated by colons.
func colonHex(data []byte) string {
	var pairs []string
	for _, b := range data {
		pairs = append(pairs, hex.EncodeToString([]byte{b}))
	}
	return strings.Join(pairs, ":")
}

// parsePEM reports whether data has at least one PEM block, and only certificates and public keys. If the first
// block is a certificate, parsePEM returns it.
func parsePEM(data []byte) (certificate *x509.Certificate, ok bool) {
	for {
		var block *pem.Block
		block, data = pem.Decode(data)
		if block == nil {
			return certificate, ok
		}
		switch block.Type {
		case "CERTIFICATE":
			x, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, false
			}
			if !ok {
				certificate = x
			}
		case "PUBLIC KEY":
			if _, err := x509.ParsePKIXPublicKey(block.Bytes); err != nil {
				return nil, false
			}
		case "RSA PUBLIC KEY":
			if _, err := x509.ParsePKCS1PublicKey(block.Bytes); err != nil {
				return nil, false
			}
		default:
			return nil, false
		}
		ok = true
	}
}

// fileName returns the file name from the request path, or an error if the name is not valid in the trust
// store.
func (c *call) fileName() (string, error) {
	name, err := c.pathParam("filename")
	if err != nil {
		return "", err
	}
	stem, isPEM := strings.CutSuffix(name, ".pem")
	if !isPEM || stem == "" || len(stem) > 128 || strings.ContainsFunc(stem, func(r rune) bool {
		return !isNameRune(r) || strings.ContainsRune(` *+()?&!@,:/\`, r)
	}) {
		return "", &BadInput{
			Input: "filename",
			Text:  "a file name has letters, digits, dots, hyphens and underscores, and ends in .pem",
		}
	}
	return name, nil
}

// existingFileName is like fileName, but reports an invalid name as *NotFound, because no such file can exist.
func (c *call) existingFileName() (string, error) {
	name, err := c.fileName()
	if respond.Is[*BadInput](err) {
		err = &NotFound{Input: "filename", Text: "there is no such file"}
	}
	return name, err
}

func readTrusted(c *call) error {
	name, err := c.existingFileName()
	if err != nil {
		return err
	}
	data, err := c.agent.ReadTrusted(c.r.Context(), name)
	if err != nil {
		return err
	}
	c.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
	respond.Send(c.w, http.StatusOK, "application/x-pem-file", data)
	return nil
}

func writeTrusted(c *call) error {
	name, err := c.fileName()
	if err != nil {
		return err
	}
	data, err := c.readBody()
	if err != nil {
		return err
	}
	if _, ok := parsePEM(data); !ok {
		return &BadInput{
			Input: "trusted cert file",
			Text:  "the file must hold a certificate or a public key in PEM form, and no private key",
		}
	}
	names, err := c.agent.Trusted(c.r.Context())
	if err != nil {
		return err
	}
	if len(names) >= maxTrusted && !slices.Contains(names, name) {
		return &BadInput{Input: "trusted cert file", Text: "there are too many files"}
	}
	if err := c.agent.WriteTrusted(c.r.Context(), name, data); err != nil {
		return err
	}
	return c.writeEmpty()
}

func removeTrusted(c *call) error {
	name, err := c.existingFileName()
	if err != nil {
		return err
	}
	if err := c.agent.RemoveTrusted(c.r.Context(), name); err != nil {
		return err
	}
	return c.writeNoContent()
}
