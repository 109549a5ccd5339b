/* SPDX-License-Identifier: Apache-2.0 */
/* Stands for a detached thread that uses OpenSSL while the daemon exits. */
#include <openssl/evp.h>
#include <stdlib.h>

/* Destructors run after the functions that atexit() has registered since main() began. */
__attribute__((destructor)) static void late_digest(void)
{
	unsigned char digest[EVP_MAX_MD_SIZE];

	if (!EVP_Digest("", 0, digest, NULL, EVP_sha256(), NULL))
		abort();
}
