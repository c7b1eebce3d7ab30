/** The request signer that AWS's official clients use. */
import { SignatureV4 } from '@smithy/signature-v4';
import { Sha256 } from '../../../src/services/availability/signedHttp.ts';

export const signerOf = (accessKeyId: string, secretAccessKey: string): SignatureV4 =>
  new SignatureV4({
    region: 'local',
    service: 'dynamodb',
    sha256: Sha256,
    credentials: { accessKeyId, secretAccessKey },
  });
