//! A client certificate in the format X.509 v1, as MicroK8s issues it. rcgen writes only v3.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rcgen::{KeyPair, PublicKeyData as _, SigningKey as _};

const INTEGER: u8 = 0x02;
const BIT_STRING: u8 = 0x03;
const OBJECT_ID: u8 = 0x06;
const UTF8_STRING: u8 = 0x0c;
const GENERALIZED_TIME: u8 = 0x18;
const SEQUENCE: u8 = 0x30;
const SET: u8 = 0x31;

const COMMON_NAME: &[u8] = &[0x55, 0x04, 0x03];
const ORGANIZATION: &[u8] = &[0x55, 0x04, 0x0a];
const ECDSA_WITH_SHA256: &[u8] = &[0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02];

/// Returns the self-signed certificate of a cluster administrator, as PEM.
pub fn version_1_admin(key: &KeyPair) -> String {
    let attribute = |id, text: &str| {
        let pair = [der(OBJECT_ID, id), der(UTF8_STRING, text.as_bytes())];
        der(SET, &der(SEQUENCE, &pair.concat()))
    };
    let name = [
        attribute(ORGANIZATION, "system:masters"),
        attribute(COMMON_NAME, "admin"),
    ];
    let name = der(SEQUENCE, &name.concat());
    let validity = [b"20200101000000Z", b"99990101000000Z"].map(|time| der(GENERALIZED_TIME, time));
    let algorithm = der(SEQUENCE, &der(OBJECT_ID, ECDSA_WITH_SHA256));
    // Version 1 has no field for the version. See RFC 5280, section 4.1.
    let fields = [
        der(INTEGER, &[1]),
        algorithm.clone(),
        name.clone(),
        der(SEQUENCE, &validity.concat()),
        name,
        key.subject_public_key_info(),
    ];
    let signed = der(SEQUENCE, &fields.concat());
    let signature = der(BIT_STRING, &[vec![0], key.sign(&signed).unwrap()].concat());
    let text = BASE64_STANDARD.encode(der(SEQUENCE, &[signed, algorithm, signature].concat()));
    format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n")
}

fn der(tag: u8, content: &[u8]) -> Vec<u8> {
    let header = match u16::try_from(content.len()).unwrap().to_be_bytes() {
        [0, length @ ..0x80] => vec![tag, length],
        [0, length] => vec![tag, 0x81, length],
        [high, low] => vec![tag, 0x82, high, low],
    };
    [&header, content].concat()
}
