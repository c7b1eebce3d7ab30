/**
 * The errors that the endpoint returns, with AWS's exception names and messages.
 *
 * Invariant: all API errors are constructed here, so that the same fault is always reported in the
 * same way.
 */
import type { Refusal } from '../services/region/foreignRequests.ts';

export type Json = Readonly<Record<string, unknown>>;

/** The result of an operation for which DynamoDB sends no body, not even `{}`. Compared by identity. */
export const emptyResponse: Json = {};

const dynamoDbNamespace = 'com.amazonaws.dynamodb.v20120810#';
const serviceNamespace = 'com.amazon.coral.service#';
const availabilityNamespace = 'com.amazon.coral.availability#';
const validateNamespace = 'com.amazon.coral.validate#';

interface ErrorOptions {
  readonly status?: number;
  /** Additional fields of the response body. */
  readonly extraFields?: Json;
  /** The name of the response field that holds the message. AWS capitalizes it for some errors. */
  readonly messageField?: string;
  /** Whether to close the connection after the response. */
  readonly closesConnection?: boolean;
}

export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly status: number;
  readonly body: Json;
  readonly closesConnection: boolean;

  constructor(
    type: string,
    message: string | undefined,
    {
      status = 400,
      extraFields,
      messageField = 'message',
      closesConnection = false,
    }: ErrorOptions = {},
  ) {
    super(message ?? type);
    this.status = status;
    this.closesConnection = closesConnection;
    this.body = {
      __type: type,
      ...(message !== undefined && { [messageField]: message }),
      ...extraFields,
    };
  }

  /** The exception name without its namespace and its "Exception" suffix. */
  get code(): string {
    return String(this.body['__type']).replace(/^.*#|Exception$/g, '');
  }

  get isThrottling(): boolean {
    return throttlingCodes.includes(this.code);
  }
}

/** The codes of errors after which the same request may succeed later. */
const throttlingCodes = ['ProvisionedThroughputExceeded', 'Throttling'];

export const validation = (message: string): ApiError =>
  new ApiError(`${validateNamespace}ValidationException`, message);

export const invalidValues = (detail: string): ApiError =>
  validation(`One or more parameter values were invalid: ${detail}`);

/** An attribute of a table's key is empty. */
export class EmptyKeyError extends ApiError {
  constructor(attribute: string, kind: 'string' | 'binary') {
    super(
      `${validateNamespace}ValidationException`,
      'One or more parameter values are not valid. The AttributeValue for a key attribute cannot ' +
        `contain an empty ${kind} value. Key: ${attribute}`,
    );
  }
}

export const itemTooLarge = (): ApiError =>
  validation('Item size has exceeded the maximum allowed size');

export const serialization = (message?: string): ApiError =>
  new ApiError(`${serviceNamespace}SerializationException`, message, { messageField: 'Message' });

export const unknownOperation = (): ApiError =>
  new ApiError(`${serviceNamespace}UnknownOperationException`, undefined);

export const resourceNotFound = (message = 'Requested resource not found'): ApiError =>
  new ApiError(`${dynamoDbNamespace}ResourceNotFoundException`, message);

export const tableNotFound = (name: string): ApiError =>
  resourceNotFound(`Requested resource not found: Table: ${name} not found`);

export const arnNotFound = (arn: string): ApiError =>
  resourceNotFound(`Requested resource not found: ResourcArn: ${arn} not found`);

/** Creates an error in DynamoDB's namespace. `type` is AWS's name for the exception. */
export const dynamoDbError = (type: string, message: string): ApiError =>
  new ApiError(`${dynamoDbNamespace}${type}`, message);

/**
 * For operations, such as backups, that report a missing table as TableNotFoundException instead of
 * ResourceNotFoundException.
 */
export const tableNotFoundException = (name: string): ApiError =>
  new ApiError(`${dynamoDbNamespace}TableNotFoundException`, `Table not found: ${name}`);

export const resourceInUse = (message: string): ApiError =>
  new ApiError(`${dynamoDbNamespace}ResourceInUseException`, message);

export const limitExceeded = (message: string): ApiError =>
  new ApiError(
    `${dynamoDbNamespace}LimitExceededException`,
    `Subscriber limit exceeded: ${message}`,
  );

/** `item` is the item that failed the condition, if the client asked for it to be returned. */
export const conditionFailed = (item?: Json): ApiError =>
  new ApiError(
    `${dynamoDbNamespace}ConditionalCheckFailedException`,
    'The conditional request failed',
    {
      extraFields: item === undefined ? {} : { Item: item },
    },
  );

export const duplicateItem = (): ApiError =>
  new ApiError(
    `${dynamoDbNamespace}DuplicateItemException`,
    'Duplicate primary key exists in table',
  );

export const transactionConflict = (): ApiError =>
  new ApiError(
    `${dynamoDbNamespace}TransactionConflictException`,
    'Transaction is ongoing for the item',
  );

export const replicatedWriteConflict = (): ApiError =>
  new ApiError(
    `${dynamoDbNamespace}ReplicatedWriteConflictException`,
    'One or more items in this request are being modified by a request in another Region',
  );

export const unsupportedOnStrongTable = (feature: string): ApiError =>
  validation(`${feature} not supported for a global table with MultiRegionConsistency STRONG`);

export const unknownRegion = (region: string, known: readonly string[]): ApiError =>
  validation(
    `Region ${region} is not known. ` +
      (known.length === 0
        ? 'This endpoint was started without --regions'
        : `The regions of this endpoint are: ${known.join(', ')}`),
  );

/** Another region is unreachable, and the request had no effect. */
export const regionUnavailable = (message: string): ApiError =>
  new ApiError(`${serviceNamespace}ServiceUnavailableException`, message, { status: 503 });

/** Maps error codes to the different names that AWS uses for them in batches and transactions. */
const reasonCodes = new Map([
  ['Validation', 'ValidationError'],
  ['Serialization', 'ValidationError'],
  ['ServiceUnavailable', 'InternalServerError'],
  ['Throttling', 'ThrottlingError'],
]);

/** Formats an error as the failure reason of one part of a batch or transaction. */
export function reasonOf({ code, message, body: { Item } }: ApiError): Json {
  return {
    Code: reasonCodes.get(code) ?? code,
    Message: message,
    ...(Item !== undefined && { Item }),
  };
}

/** `errors` has one entry per action, in request order. */
export function transactionCancelled(errors: readonly (ApiError | undefined)[]): ApiError {
  const reasons = errors.map((error) => (error === undefined ? { Code: 'None' } : reasonOf(error)));
  const codes = reasons.map(({ Code }) => Code).join(', ');
  return new ApiError(
    `${dynamoDbNamespace}TransactionCanceledException`,
    `Transaction cancelled, please refer cancellation reasons for specific reasons [${codes}]`,
    { messageField: 'Message', extraFields: { CancellationReasons: reasons } },
  );
}

export const transactionTooLarge = (): ApiError =>
  validation('Transaction request cannot be larger than 4 MB');

export const transactionInProgress = (): ApiError =>
  new ApiError(
    `${dynamoDbNamespace}TransactionInProgressException`,
    'The transaction with the given request token is already in progress',
    { messageField: 'Message' },
  );

export const tokenMismatch = (): ApiError =>
  new ApiError(
    `${dynamoDbNamespace}IdempotentParameterMismatchException`,
    'Specified idempotent token was used with different request parameters within the idempotency window',
    { messageField: 'Message' },
  );

/** Which limit throttled a request, and the resource that has the limit. */
export interface ThrottlingReason {
  readonly reason: string;
  /** The ARN of the table or index. */
  readonly resource: string;
}

/** The throttling error of a provisioned table or index. */
export const throughputExceeded = (reason: ThrottlingReason): ApiError =>
  new ApiError(
    `${dynamoDbNamespace}ProvisionedThroughputExceededException`,
    reason.reason.startsWith('Index')
      ? 'The level of configured provisioned throughput for one or more global secondary indexes of the ' +
          'table was exceeded. Consider increasing your provisioning level for the under-provisioned global ' +
          'secondary indexes with the UpdateTable API'
      : 'The level of configured provisioned throughput for the table was exceeded. Consider increasing ' +
          'your provisioning level with the UpdateTable API.',
    { extraFields: { ThrottlingReasons: [reason] } },
  );

/** The throttling error of an on-demand table or index. */
export const onDemandThrottled = (reason: ThrottlingReason): ApiError =>
  new ApiError(
    `${availabilityNamespace}ThrottlingException`,
    reason.reason.startsWith('IndexWrite')
      ? 'Throughput exceeds the current capacity for one or more global secondary indexes. DynamoDB is ' +
          'automatically scaling your index so please try again shortly.'
      : 'Throughput exceeds the current capacity of your table or index. DynamoDB is automatically scaling ' +
          'your table or index so please try again shortly. If exceptions persist, check if you have a hot key: ' +
          'https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/bp-partition-key-design.html',
    { extraFields: { throttlingReasons: [reason] } },
  );

/** After this error, a write may have taken effect, or may still do so. */
export const internalError = (): ApiError =>
  new ApiError(`${dynamoDbNamespace}InternalServerError`, 'Internal server error', { status: 500 });

/** The request had no effect. */
export const unavailable = (): ApiError =>
  new ApiError(
    `${serviceNamespace}ServiceUnavailableException`,
    'The service is unavailable, try again',
    {
      status: 503,
    },
  );

/** The request had no effect, and retries will fail until space is freed. */
export const diskFull = (message: string): ApiError =>
  new ApiError(`${serviceNamespace}ServiceUnavailableException`, message, { status: 503 });

/** The endpoint has no memory to spare for another large request. */
export const tooManyLargeRequests = (): ApiError =>
  new ApiError(
    `${serviceNamespace}ServiceUnavailableException`,
    'Too many large requests are in progress, try again',
    { status: 503, closesConnection: true },
  );

export const requestTooLarge = (): ApiError =>
  new ApiError(`${serviceNamespace}RequestEntityTooLargeException`, 'Request body is too large', {
    status: 413,
  });

export const missingToken = (): ApiError =>
  new ApiError(
    `${serviceNamespace}MissingAuthenticationTokenException`,
    'Request is missing Authentication Token',
  );

export const incompleteSignature = (detail: string): ApiError =>
  new ApiError(`${serviceNamespace}IncompleteSignatureException`, detail);

export const unknownClient = (): ApiError =>
  new ApiError(
    `${serviceNamespace}UnrecognizedClientException`,
    'The security token included in the request is invalid.',
  );

const accessDeniedError = (message: string): ApiError =>
  new ApiError(`${serviceNamespace}AccessDeniedException`, message, { messageField: 'Message' });

/** The request's `Origin` or `Host` may be that of another website. */
export function foreignRequest({ header, message }: Refusal): ApiError {
  const remedy = `Start it with --allow-${header.toLowerCase()} (allow${header}s in code) to permit that`;
  return new ApiError(`${serviceNamespace}AccessDeniedException`, `${message}. ${remedy}`, {
    messageField: 'Message',
    status: 403,
  });
}

/** The client's access key does not permit this operation on this table. */
export const accessDenied = (operation: string, table: string): ApiError =>
  accessDeniedError(
    `The key is not authorized to perform: dynamodb:${operation} on resource: ${table}`,
  );

/** `user` and `resource` are ARNs. */
type AccessAttempt = Readonly<Record<'user' | 'action' | 'resource', string>>;

const notAuthorized = ({ user, action, resource }: AccessAttempt, detail: string): ApiError =>
  accessDeniedError(
    `User: ${user} is not authorized to perform: dynamodb:${action} on resource: ${resource} ${detail}`,
  );

export const deniedByPolicy = (attempt: AccessAttempt): ApiError =>
  notAuthorized(attempt, 'with an explicit deny in a resource-based policy');

export const crossAccountDenied = (attempt: AccessAttempt): ApiError =>
  notAuthorized(
    attempt,
    `because no resource-based policy allows the dynamodb:${attempt.action} action`,
  );

export const invalidArnRegion = (arn: string): ApiError =>
  validation(`1 validation error detected: Invalid AWS region in '${arn}'`);

export const publicPolicyBlocked = (): ApiError =>
  accessDeniedError(
    'Resource-based policy grants public access, which is blocked. Name its principals',
  );

export const policyLocksOutCaller = (): ApiError =>
  accessDeniedError(
    'The new resource policy will not allow you to update the resource policy in the future. ' +
      'Set ConfirmRemoveSelfResourceAccess to attach it anyway',
  );

export const invalidSignature = (
  detail = 'The request signature we calculated does not match the signature you provided. Check your ' +
    'AWS Secret Access Key and signing method. Consult the service documentation for details.',
): ApiError => new ApiError(`${serviceNamespace}InvalidSignatureException`, detail);

/**
 * Rejects a DynamoDB feature that this endpoint does not implement, instead of silently ignoring
 * it.
 */
export const notSupported = (parameter: string): ApiError =>
  validation(`${parameter} is not supported by this endpoint yet`);
