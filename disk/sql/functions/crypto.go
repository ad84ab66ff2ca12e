package functions

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"github.com/pandabeardb/panda/disk/sql/eval"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/functions/cipher"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// cryptoFunctions are hashes and ciphers.
var cryptoFunctions = []builtin{
	{"md5", 1, 1, prepareDigest(32), func(c *Call, ctx *eval.Context) values.Value {
		return c.digest(ctx, func(text []byte) string { return fmt.Sprintf("%x", md5.Sum(text)) })
	}, 0},
	{"sha", 1, 1, prepareDigest(40), sha, 0},
	{"sha1", 1, 1, prepareDigest(40), sha, 0},
	{"sha2", 2, 2, prepareSHA2, sha2, 0},
	{"password", 1, 1, preparePassword, password, 0},
	{"old_password", 1, 1, prepareDigest(16), func(c *Call, ctx *eval.Context) values.Value { return c.digest(ctx, cipher.OldPassword) }, 0},
	{"aes_encrypt", 2, 2, prepareBytes(func(n int) int { return n/16*16 + 16 }, false), encryptWith(cipher.EncryptAES), 0},
	{"aes_decrypt", 2, 2, prepareBytes(sameLength, true), decryptWith(cipher.DecryptAES), 0},
	{"des_encrypt", 1, 2, prepareBytes(func(n int) int { return n + 9 }, true), desEncrypt, 0},
	{"des_decrypt", 1, 2, prepareBytes(func(n int) int { return max(n-9, 0) }, true), desDecrypt, 0},
	{"encode", 2, 2, prepareBytes(sameLength, false), encryptWith(cipher.Encode), 0},
	{"decode", 2, 2, prepareBytes(sameLength, false), encryptWith(cipher.Decode), 0},
	{"encrypt", 1, 2, prepareBytes(func(int) int { return 13 }, true), encrypt, 0},
	{"compress", 1, 1, prepareBytes(func(n int) int { return n*120/100 + 12 }, false), compress, 0},
	{"uncompress", 1, 1, prepareBytes(func(int) int { return eval.BlobLength }, true), uncompress, 0},
	{"uncompressed_length", 1, 1, returnsInt(10), uncompressedLength, 0},
}

func sameLength(n int) int { return n }

func prepareDigest(length int) func(*Call, *eval.Session) error {
	return func(c *Call, s *eval.Session) error {
		c.setStringType(length, nonASCIIDerivation(s))
		return nil
	}
}

const (
	passwordLength    = 41
	oldPasswordLength = 16
)

func preparePassword(c *Call, s *eval.Session) error {
	if s.Limits.OldPasswords {
		return prepareDigest(oldPasswordLength)(c, s)
	}
	return prepareDigest(passwordLength)(c, s)
}

// password implements PASSWORD(), which acts as OLD_PASSWORD() if old_passwords is set.
func password(c *Call, ctx *eval.Context) values.Value {
	if ctx.Session.Limits.OldPasswords {
		return c.digest(ctx, cipher.OldPassword)
	}
	return c.digest(ctx, cipher.Password)
}

func (c *Call) digest(ctx *eval.Context, of func([]byte) string) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	return c.asciiResult(ctx, of(text))
}

func sha(c *Call, ctx *eval.Context) values.Value {
	return c.digest(ctx, func(text []byte) string { return fmt.Sprintf("%x", sha1.Sum(text)) })
}

func prepareSHA2(c *Call, s *eval.Session) error {
	length := 128
	if bits, ok := constantInt(s, c.Args[1]); ok {
		length = max(bits, 0) / 4
		if bits == 0 {
			length = 64
		}
	}
	c.setStringType(length, nonASCIIDerivation(s))
	c.typ.Nullable = true
	return nil
}

func sha2(c *Call, ctx *eval.Context) values.Value {
	bits, ok := ctx.EvalInt(c.Args[1])
	if !ok {
		return values.Value{}
	}
	switch bits {
	case 224:
		return c.digest(ctx, func(text []byte) string { return fmt.Sprintf("%x", sha256.Sum224(text)) })
	case 256, 0:
		return c.digest(ctx, func(text []byte) string { return fmt.Sprintf("%x", sha256.Sum256(text)) })
	case 384:
		return c.digest(ctx, func(text []byte) string { return fmt.Sprintf("%x", sha512.Sum384(text)) })
	case 512:
		return c.digest(ctx, func(text []byte) string { return fmt.Sprintf("%x", sha512.Sum512(text)) })
	}
	ctx.Warn(errno.WrongParametersToNativeFct, "sha2")
	return values.Value{}
}

// prepareBytes returns a prepare function for a binary result whose length derives from that of the first argument.
func prepareBytes(length func(int) int, nullable bool) func(*Call, *eval.Session) error {
	return func(c *Call, _ *eval.Session) error {
		c.setStringType(length(c.argType(0).ByteLength()), binaryDerivation)
		c.typ.Nullable = c.typ.Nullable || nullable
		return nil
	}
}

func encryptWith(by func(dst, text, password []byte) []byte) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		text, ok := c.evalString(ctx, 0)
		password, also := c.evalString(ctx, 1)
		if !ok || !also {
			return values.Value{}
		}
		return values.OfString(by(ctx.Buffer(len(text)+16), text, password))
	}
}

func decryptWith(by func(dst, text, password []byte) ([]byte, bool)) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		text, ok := c.evalString(ctx, 0)
		password, also := c.evalString(ctx, 1)
		if !ok || !also {
			return values.Value{}
		}
		plain, ok := by(ctx.Buffer(len(text)), text, password)
		if !ok {
			return values.Value{}
		}
		return values.OfString(plain)
	}
}

// desEncrypt implements DES_ENCRYPT with a password. The keys of --des-key-file are not supported.
func desEncrypt(c *Call, ctx *eval.Context) values.Value {
	if len(c.Args) == 1 || c.argType(1).Class() == values.ClassInt {
		ctx.Warn(errno.WrongParametersToProcedure, "des_encrypt")
		return values.Value{}
	}
	return encryptWith(cipher.EncryptDES)(c, ctx)
}

func desDecrypt(c *Call, ctx *eval.Context) values.Value {
	if len(c.Args) == 1 {
		ctx.Warn(errno.WrongParametersToProcedure, "des_decrypt")
		return values.Value{}
	}
	return decryptWith(cipher.DecryptDES)(c, ctx)
}

// encrypt implements ENCRYPT, which is crypt(3). Without a salt it uses a random one.
func encrypt(c *Call, ctx *eval.Context) values.Value {
	password, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	if len(password) == 0 {
		return values.OfString([]byte{})
	}
	salt := cipher.NewSalt()
	if len(c.Args) > 1 {
		given, ok := c.evalString(ctx, 1)
		if !ok || len(given) < len(salt) {
			return values.Value{}
		}
		salt = string(given)
	}
	return values.OfString([]byte(cipher.Crypt(password, salt)))
}

func compress(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	return values.OfString(cipher.Compress([]byte{}, text))
}

func uncompress(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	limit := ctx.Session.Limits.MaxAllowedPacket
	if limit == 0 {
		limit = 1 << 30
	}
	n, known := cipher.UncompressedLength(text)
	switch {
	case !known:
		ctx.Warn(errno.ZlibZDataError)
		return values.Value{}
	case int(n) > limit:
		ctx.Session.ExceededPacket = true
		ctx.Warn(errno.TooBigForUncompress, limit)
		return values.Value{}
	}
	plain, ok := cipher.Uncompress([]byte{}, text, limit)
	if !ok {
		ctx.Warn(errno.ZlibZDataError)
		return values.Value{}
	}
	return values.OfString(plain)
}

func uncompressedLength(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	if !ok {
		return values.Value{}
	}
	n, known := cipher.UncompressedLength(text)
	if !known {
		ctx.Warn(errno.ZlibZDataError)
		return values.OfInt(0)
	}
	return values.OfInt(int64(n))
}
