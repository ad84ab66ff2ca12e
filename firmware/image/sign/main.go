package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/firmware/release"
)

func main() {
	var err error
	switch len(os.Args) {
	case 3:
		err = printKey(os.Args[2])
	case 5:
		err = sign(os.Args[1], os.Args[2], os.Args[3], os.Args[4])
	default:
		err = errors.New("usage: sign key FILE, or sign VERSION KEY PROGRAM OUT")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "sign:", err)
		os.Exit(1)
	}
}

// printKey prints the public key, and first creates the key file if it does not exist. Anyone who has that file can
// update the machines.
func printKey(name string) error {
	key, err := readKey(name)
	if errors.Is(err, os.ErrNotExist) {
		if _, key, err = ed25519.GenerateKey(rand.Reader); err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}
		err = os.WriteFile(name, []byte(base64.StdEncoding.EncodeToString(key.Seed())+"\n"), 0o600)
	}
	if err != nil {
		return err
	}
	fmt.Println(base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey)))
	return nil
}

func readKey(name string) (ed25519.PrivateKey, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	seed, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(text)))
	if err != nil || len(seed) != ed25519.SeedSize {
		return nil, fmt.Errorf("%s does not contain a key", name)
	}
	return ed25519.NewKeyFromSeed(seed), nil
}

func sign(version, keyFile, program, out string) error {
	key, err := readKey(keyFile)
	if err != nil {
		return err
	}
	b, err := os.ReadFile(program)
	if err != nil {
		return err
	}
	var f bytes.Buffer
	if err := release.Write(&f, version, b, key); err != nil {
		return err
	}
	return os.WriteFile(out, f.Bytes(), 0o644)
}
