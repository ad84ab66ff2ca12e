package cipher

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"slices"
)

// aesKey folds a password into 16 bytes.
func aesKey(password []byte) cipher.Block {
	var key [16]byte
	for i, c := range password {
		key[i%len(key)] ^= c
	}
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return block
}

// EncryptAES appends AES_ENCRYPT(text, password), in ECB mode with PKCS #7 padding.
func EncryptAES(dst, text, password []byte) []byte {
	block := aesKey(password)
	start := len(dst)
	dst = append(dst, text...)
	missing := aes.BlockSize - len(text)%aes.BlockSize
	for range missing {
		dst = append(dst, byte(missing))
	}
	for at := start; at < len(dst); at += aes.BlockSize {
		block.Encrypt(dst[at:at+aes.BlockSize], dst[at:at+aes.BlockSize])
	}
	return dst
}

// DecryptAES appends AES_DECRYPT(text, password) of MySQL 5.5, which checks only the last byte of the padding. ok is
// false if the length or that byte is invalid.
func DecryptAES(dst, text, password []byte) (_ []byte, ok bool) {
	return decryptAES(dst, text, password, false)
}

// DecryptAESChecked is DecryptAES of MySQL 8, which checks the whole padding. One wrong password in 255 passes that
// check, rather than one in 15.
func DecryptAESChecked(dst, text, password []byte) (_ []byte, ok bool) {
	return decryptAES(dst, text, password, true)
}

func decryptAES(dst, text, password []byte, checksPadding bool) (_ []byte, ok bool) {
	if len(text) == 0 || len(text)%aes.BlockSize != 0 {
		return nil, false
	}
	block := aesKey(password)
	start := len(dst)
	dst = append(dst, text...)
	for at := start; at < len(dst); at += aes.BlockSize {
		block.Decrypt(dst[at:at+aes.BlockSize], dst[at:at+aes.BlockSize])
	}
	missing := int(dst[len(dst)-1])
	if missing > aes.BlockSize {
		return nil, false
	}
	plain, padding := dst[:len(dst)-missing], dst[len(dst)-missing:]
	if checksPadding && (missing == 0 || slices.ContainsFunc(padding, func(b byte) bool { return int(b) != missing })) {
		return nil, false
	}
	return plain, true
}

const (
	desKeyBytes   = 24
	desOwnKey     = 0xff // the first byte of data that was encrypted with a password
	desFillerByte = '*'
)

// desKey derives the three keys of Triple DES from a password.
func desKey(password []byte) cipher.Block {
	var key, last []byte
	for len(key) < desKeyBytes {
		sum := md5.Sum(append(last, password...))
		last = sum[:]
		key = append(key, last...)
	}
	block, err := des.NewTripleDESCipher(key[:desKeyBytes])
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return block
}

// EncryptDES appends DES_ENCRYPT(text, password).
func EncryptDES(dst, text, password []byte) []byte {
	if len(text) == 0 {
		return dst
	}
	dst = append(dst, desOwnKey)
	start := len(dst)
	dst = append(dst, text...)
	missing := des.BlockSize - len(text)%des.BlockSize
	for range missing - 1 {
		dst = append(dst, desFillerByte)
	}
	dst = append(dst, byte(missing))
	cipher.NewCBCEncrypter(desKey(password), make([]byte, des.BlockSize)).CryptBlocks(dst[start:], dst[start:])
	return dst
}

// DecryptDES appends DES_DECRYPT(text, password). Unencrypted input is returned unchanged. ok is false if the input was
// encrypted with another key.
func DecryptDES(dst, text, password []byte) (_ []byte, ok bool) {
	if len(text) < 9 || len(text)%8 != 1 || text[0]&0x80 == 0 {
		return append(dst, text...), true
	}
	start := len(dst)
	dst = append(dst, text[1:]...)
	cipher.NewCBCDecrypter(desKey(password), make([]byte, des.BlockSize)).CryptBlocks(dst[start:], dst[start:])
	missing := int(dst[len(dst)-1])
	if missing > des.BlockSize {
		return nil, false
	}
	return dst[:len(dst)-missing], true
}
